"""The programs that tests need and Debian lacks, or has only in an older version. They come from conda-forge."""
import fcntl
import shutil
import subprocess
import sys

PACKAGES = ["opentofu", "terraform-provider-aws", "celery>=5.6", "boto3", "pycurl", "minio-server"]
SKIPPED = 77
# conda-forge's provider lies under Terraform's name for it.
PROVIDER = 'terraform {\n  required_providers {\n    aws = { source = "registry.terraform.io/hashicorp/aws" }\n  }\n}\n'


def conda_prefix(build):
    """Installs them into the build, unless they are there. Ends the test as skipped if micromamba is missing."""
    prefix, installed, wanted = build / "conda", build / "conda.installed", " ".join(PACKAGES)
    with open(build / "conda.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not installed.exists() or installed.read_text() != wanted:
            if not shutil.which("micromamba"):
                print("skipped: OpenTofu, Celery and MinIO come from conda-forge, and micromamba is not installed")
                sys.exit(SKIPPED)
            shutil.rmtree(prefix, ignore_errors=True)
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--override-channels",
                            "--channel", "conda-forge", *PACKAGES], check=True, timeout=900)
            installed.write_text(wanted)
    return prefix
