"""`quern backup` against an S3 store that archives, throttles, refuses and is slow."""
import signal
import subprocess
import threading
import unittest

from backup_test import Backups
from s3_mock import RESET, Bucket, fault
from site_of_nodes import address, until

PLACE = "s3://b/p"


class WithBucket(Backups):
    def setUp(self):
        self.site = self.site_of(1)
        self.bucket = self.bucket_for(self.site)

    def backup(self, command, *words, **options):
        return self.site.quern("backup", command, PLACE, *words, **options)


class Objects(WithBucket):
    def test_archived_objects_are_uploaded_again_and_expiring_ones_reported(self):
        self.fill(self.site.start(), "jobs", 6000)
        self.backup("create")
        pages = [path for path, content in self.bucket.objects.items() if len(content) > 10000]
        readable = [{"x-amz-storage-class": "GLACIER_IR"},
                    {"x-amz-storage-class": "INTELLIGENT_TIERING", "x-amz-expiration": 'rule-id="monthly"'}]
        archived = [{"x-amz-storage-class": "GLACIER"}, {"x-amz-storage-class": "DEEP_ARCHIVE"},
                    {"x-amz-storage-class": "GLACIER", "x-amz-restore": 'ongoing-request="false"'},
                    {"x-amz-storage-class": "INTELLIGENT_TIERING", "x-amz-archive-status": "ARCHIVE_ACCESS"}]
        self.bucket.headers = dict(zip(pages, readable + archived, strict=True))
        self.assertIn("is archived and cannot be read until it is restored", self.backup("verify", check=False).stderr)
        said = self.backup("create").stderr
        self.assertEqual(list(self.bucket.headers.values()), readable)
        self.assertRegex(said, 'a lifecycle rule will delete .*rule-id="monthly"')
        self.assertIn("are archived", said)
        self.backup("verify")

    def test_an_object_whose_lock_cannot_be_extended_is_uploaded_again(self):
        self.fill(self.site.start(), "jobs", 1500)
        self.backup("create")
        self.bucket.headers_of_new = {"x-amz-object-lock-mode": "COMPLIANCE",
                                      "x-amz-object-lock-retain-until-date": "2099-01-01T00:00:00.000Z"}
        self.bucket.before = lambda method, path: fault(403, "AccessDenied") if "?retention" in path else None
        self.refused(self.backup("create"), 0, "s3:PutObjectRetention")
        self.bucket.objects = {path: self.bucket.objects[path] for path in self.bucket.headers}
        self.backup("verify")

    def test_requests_overlap_within_a_bound_and_the_manifest_comes_last(self):
        self.fill(self.site.start(), "jobs", 40000)
        for command, held in ("create", "PUT"), ("verify", "GET"):
            waiting, release = [], threading.Event()

            def hold_pages(method, path):
                is_page = "/data/" in path and (command == "create" or len(self.bucket.objects[path]) > 10000)
                if method == held and is_page:
                    waiting.append(path)
                    release.wait(60)
            self.bucket.before = hold_pages
            running = self.site.begin("quern", "backup", command, PLACE)
            until(lambda: len(waiting) >= 16, "sixteen requests are in flight")
            self.site.quern("queue", "show", "jobs")
            self.assertEqual(len(waiting), 16)
            release.set()
            self.assertEqual(running.wait(60), 0)
        self.assertEqual(list(self.bucket.objects)[-1], "/b/p/manifest.json")

    def test_no_manifest_follows_a_refused_upload(self):
        self.fill(self.site.start(), "jobs", 2000)
        refusals = [None, None, fault(403, "AccessDenied", "explicit deny\nin a policy")]
        self.bucket.before = lambda method, path: refusals.pop(0) if method == "PUT" and refusals else None
        self.refused(self.backup("create", check=False), 1, r"403 AccessDenied (explicit deny\x0ain a policy)")
        self.assertEqual([path for path in self.bucket.objects if "manifest" in path], [])


class Requests(WithBucket):
    """An empty bucket is enough for these: a request that gets through finds no backup."""

    def test_transient_errors_are_retried(self):
        for responses in ([fault(429, "TooManyRequests"), fault(400, "RequestTimeout"), RESET],
                          [fault(503, "SlowDown")] * 4):
            left = self.bucket.respond_first(*responses)
            self.assertRegex(self.backup("list", check=False).stderr, r"retrying in .*\n(.*\n)*.*no such backup")
            self.assertEqual(left, [])

    def test_retries_are_bounded(self):
        left = self.bucket.respond_first(*[fault(503, "SlowDown", "Please reduce your request rate.")] * 3)
        self.refused(self.backup("list", check=False, AWS_MAX_ATTEMPTS="2"), 1, "503 SlowDown (Please reduce")
        self.assertEqual(len(left), 1)

    def test_retry_after_is_obeyed_until_ctrl_c(self):
        self.site.start()
        slow_down = fault(503, "SlowDown", headers={"Retry-After": 59})
        self.bucket.before = lambda method, path: slow_down if method == "HEAD" else None
        running = self.site.begin("quern", "backup", "create", PLACE, stderr=subprocess.PIPE)
        self.assertIn("503; retrying in 59 s (attempt 2 of 12)", running.stderr.readline())
        running.send_signal(signal.SIGINT)
        self.assertIn("interrupted", running.communicate(timeout=40)[1])
        self.assertNotIn("for a backup", self.site.quern("disk").stdout)

    def test_permanent_errors_name_their_cause_at_once(self):
        for response, sentence in (
                (fault(301, "PermanentRedirect", headers={"x-amz-bucket-region": "there"}), "set AWS_REGION=there"),
                (fault(403, "RequestTimeTooSkewed"), "clock differs from the store's, which reads"),
                (fault(400, "ExpiredToken"), "AWS_SESSION_TOKEN has expired"),
                (fault(404, "NoSuchBucket", "It does not exist"), "404 NoSuchBucket (It does not exist)")):
            self.bucket.respond_first(response)
            self.refused(self.backup("list", check=False), 1, sentence)

    def test_the_store_s_certificate_is_checked(self):
        self.site.run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=store", "-addext",
                      f"subjectAltName=IP:{address(0)}", "-out", "store.crt", "-keyout", "store.key")
        secure = Bucket(address(0), (self.site.folder / "store.crt", self.site.folder / "store.key"))
        self.addCleanup(secure.close)
        self.refused(self.backup("list", check=False, **secure.variables), 1, "AWS_CA_BUNDLE names")
        for name in "AWS_CA_BUNDLE", "SSL_CERT_FILE":
            done = self.backup("list", check=False, **secure.variables, **{name: "store.crt"})
            self.refused(done, 1, "no such backup")

    def test_the_reason_why_libcurl_does_not_load_is_shown(self):
        (self.site.folder / "libcurl.so.4").write_text("broken")
        self.refused(self.backup("list", check=False, LD_LIBRARY_PATH=str(self.site.folder)), 1, "file too short")


if __name__ == "__main__":
    unittest.main()
