"""`quern backup` against MinIO: Object Lock and server-side encryption."""
import base64
import json
import shutil
import sys
import unittest

import boto3
import botocore.config
import botocore.exceptions

from backup_test import Backups
from site_of_nodes import PROGRAMS, SOURCE, address, fetch, until, write_secret

sys.path.append(str(SOURCE / "tests/clients"))
from conda_packages import conda_prefix  # noqa: E402

PREFIX = "env=prod+eu/"


@unittest.skipUnless(shutil.which("micromamba"), "needs micromamba")
class Minio(Backups):
    def setUp(self):
        self.site = self.site_of(1).start()
        self.url = f"http://{address(0)}:9000"
        self.site.begin("env", f"HOME={self.site.folder}", "MINIO_ROOT_USER=root", "MINIO_ROOT_PASSWORD=of-a-test",
                        "MINIO_UPDATE=off", "MINIO_BROWSER=off",
                        "MINIO_KMS_SECRET_KEY=backups:" + base64.b64encode(bytes(32)).decode(),
                        conda_prefix(PROGRAMS.parent) / "bin/minio", "server", "--address", f"{address(0)}:9000", "s3")
        until(lambda: fetch(self.url + "/minio/health/cluster")[0] == 200, "MinIO runs")
        self.site.environment.update(AWS_ENDPOINT_URL=self.url, AWS_ACCESS_KEY_ID="root",
                                     AWS_SECRET_ACCESS_KEY="of-a-test")
        self.s3 = self.client("s3")
        self.s3.create_bucket(Bucket="bucket", ObjectLockEnabledForBucket=True)
        self.fill(self.site, "jobs", 2500)

    def client(self, service):
        client = boto3.client(service, "us-east-1", endpoint_url=self.url, aws_access_key_id="root",
                              aws_secret_access_key="of-a-test", config=botocore.config.Config(proxies={}))
        self.addCleanup(client.close)
        return client

    def key_denied(self, action, **condition):
        statements = [{"Effect": "Allow", "Action": ["s3:*"]}, {"Effect": "Deny", "Action": [action], **condition}]
        policy = {"Version": "2012-10-17", "Statement": [{**one, "Resource": ["arn:aws:s3:::*"]} for one in statements]}
        key = self.client("sts").assume_role(RoleArn="arn:aws:iam::0:role/backup", RoleSessionName="test",
                                             Policy=json.dumps(policy))["Credentials"]
        return dict(AWS_ACCESS_KEY_ID=key["AccessKeyId"], AWS_SECRET_ACCESS_KEY=key["SecretAccessKey"],
                    AWS_SESSION_TOKEN=key["SessionToken"])

    def backup(self, command, *words, **options):
        return self.site.quern("--json", "backup", command, "s3://bucket/" + PREFIX, *words, **options)

    def lock_for(self, days, mode="COMPLIANCE"):
        self.s3.put_object_lock_configuration(Bucket="bucket", ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": mode, "Days": days}}})

    def pages(self):
        manifest = json.load(self.s3.get_object(Bucket="bucket", Key=PREFIX + "manifest.json")["Body"])
        self.assertEqual(len(manifest["pages"]), 3)
        return [self.s3.head_object(Bucket="bucket", Key=f"{PREFIX}data/{name[:2]}/{name}")
                for name, *_ in manifest["pages"]]

    def days_locked(self):
        return {round((page["ObjectLockRetainUntilDate"] - page["LastModified"]).total_seconds() / 86400)
                for page in self.pages()}

    def test_a_backup_locks_the_objects_that_it_reuses(self):
        self.assertEqual(self.backup("create").stderr, "")
        versions = [page["VersionId"] for page in self.pages()]
        for days in 7, 30:
            self.lock_for(days)
            self.assertEqual(self.backup("create").stderr, "")
            self.assertEqual(self.days_locked(), {days})
        self.assertEqual([page["VersionId"] for page in self.pages()], versions)
        for one in self.s3.list_object_versions(Bucket="bucket")["Versions"]:
            try:
                self.s3.delete_object(Bucket="bucket", Key=one["Key"], VersionId=one["VersionId"])
            except botocore.exceptions.ClientError as error:
                self.assertIn("WORM", str(error))
        self.backup("verify")
        said = self.backup("create", **self.key_denied("s3:GetObjectRetention")).stderr
        self.assertIn("grant s3:GetObjectRetention", said)

    def test_server_side_encryption_meets_a_policy_and_covers_reused_objects(self):
        self.backup("create")
        key = self.key_denied("s3:PutObject", Condition={"Null": {"s3:x-amz-server-side-encryption": "true"}})
        done = self.backup("create", check=False, **key)
        self.assertEqual(done.returncode, 1)
        self.assertIn("check --sse", done.stdout + done.stderr)
        for words, algorithm in (["--sse", "aes256"], "AES256"), (["--sse-kms-key-id", "backups"], "aws:kms"):
            self.backup("create", *words, **key)
            self.assertEqual({page["ServerSideEncryption"] for page in self.pages()}, {algorithm})
        made = json.loads(self.backup("create", *words, **key).stdout)
        self.assertLess(made["bytes_written"], made["bytes"] / 10)
        self.s3.put_bucket_encryption(Bucket="bucket", ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]})
        self.backup("create")
        self.assertEqual({page["ServerSideEncryption"] for page in self.pages()}, {"aws:kms"})
        self.assertEqual(len(json.loads(self.backup("prune", "--keep", 1, *words, **key).stdout)["removed"]), 4)
        self.backup("verify")

    def test_an_object_that_needs_a_stricter_lock_keeps_its_kms_key(self):
        self.lock_for(30, "GOVERNANCE")
        self.backup("create", "--sse-kms-key-id", "backups")
        self.lock_for(7)
        self.backup("create")
        self.assertEqual({(page["ObjectLockMode"], page.get("ServerSideEncryption")) for page in self.pages()},
                         {("COMPLIANCE", "aws:kms")})

    def test_an_encrypted_backup_is_incremental(self):
        write_secret(self.site.folder / "key", "5a" * 32)
        for _ in range(2):
            made = json.loads(self.backup("create", "--key-file", "key").stdout)
        self.assertLess(made["bytes_written"], made["bytes"] / 10)
        pruned = json.loads(self.backup("prune", "--keep", 1, "--key-file", "key").stdout)
        self.assertGreater(pruned["files_removed"], 1)
        self.assertEqual(json.loads(self.backup("verify", "--key-file", "key").stdout)["messages"], 2500)


if __name__ == "__main__":
    unittest.main()
