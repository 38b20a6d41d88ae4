"""Certificates, TLS versions and the PROXY protocol on real nodes. OpenSSL's command plays the CAs of others."""
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import socket
import ssl
import struct
import time
import unittest

from policy_test import TLS_ONLY, document
from proxy_test import call, create_queue
from site_of_nodes import PROGRAMS, Node, SiteTest, address, fetch, until, write_secret

CLIENT, PEER, ADMIN, SQS = 7400, 7500, 7600, 9324
PUBLIC = '\n[public_tls]\ncertificate = "public.crt"\nkey = "public.key"\n'
CA = "basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign"
PROXY_HEADER = b"PROXY TCP4 203.0.113.7 10.0.0.1 51234 443\r\n"
BOM = b"\xef\xbb\xbf"


class Fixture(SiteTest):
    tls = True

    def setUp(self):
        self.site = self.site_of(1, tls=self.tls)
        self.node = self.site.nodes[0]
        self.folder = self.node.folder
        self.serials = itertools.count(1)
        self.node_name = f"node-1.{(self.site.cluster / 'cluster.id').read_text().strip()}.quern"
        self.issue("root", None, *CA)
        self.issue("middle", "root", *CA)

    def issue(self, name, issuer, *extensions, key="P-256", days=30):
        """Writes NAME.key, and NAME.crt with the chain below the root. Returns the certificate's serial number."""
        serial, path = next(self.serials), self.folder / name
        kind = ["rsa:2048"] if key == "RSA" else ["ec", "-pkeyopt", f"ec_paramgen_curve:{key}"]
        signer = ["-CA", self.folder / f"{issuer}.crt", "-CAkey", self.folder / f"{issuer}.key"] if issuer else []
        self.site.run("openssl", "req", "-x509", "-config", "/dev/null", "-nodes", "-newkey", *kind, *signer,
                      "-subj", f"/CN={path.name}", "-days", days, "-set_serial", serial, "-keyout", f"{path}.key",
                      "-out", f"{path}.crt", *(f"-addext={extension}" for extension in extensions))
        if issuer not in (None, "root"):
            with open(f"{path}.crt", "a") as file:
                file.write((self.folder / f"{issuer}.crt").read_text())
        return serial

    def issue_public(self, name="public", **options):
        names = f"subjectAltName=DNS:sqs.example.org,IP:{self.node.host}"
        return self.issue(name, "middle", names, "extendedKeyUsage=serverAuth", **options)

    def issue_node(self, *extensions, issuer="middle", **options):
        return self.issue("node", issuer, f"subjectAltName=DNS:{self.node_name},IP:{self.node.host}", *extensions,
                          **options)

    def configure(self, top="", tables=""):
        file = self.folder / "node.toml"
        file.write_text(top + "\n" + file.read_text() + tables)

    def start(self, **variables):
        self.node.start(**variables)
        until(lambda: "SQS at" in self.node.log() or not self.node.pid(), "the node is up")
        self.assertTrue(self.node.pid(), self.node.log())

    def check(self, *overrides):
        sets = [f"--set={one}" for one in overrides]
        return self.site.run("quernd", "--config", self.folder / "node.toml", "--check", *sets, check=False)

    def context(self, authority="root.crt", version=None):
        context = ssl.create_default_context(cafile=self.folder / authority)
        context.verify_flags |= ssl.VERIFY_X509_STRICT  # the default of Python 3.13
        context.maximum_version = version or ssl.TLSVersion.MAXIMUM_SUPPORTED
        return context

    def connect(self, port, context=None, name=None, header=b"", source="127.0.0.1"):
        plain = socket.create_connection((self.node.host, port), 30, (source, 0))
        self.addCleanup(plain.close)
        plain.sendall(header)
        if context is None:
            return plain
        secured = context.wrap_socket(plain, server_hostname=name or self.node.host)
        self.addCleanup(secured.close)
        return secured

    def serial(self, port=SQS, name="sqs.example.org", authority="root.crt"):
        with self.connect(port, self.context(authority), name) as connection:
            return int(connection.getpeercert()["serialNumber"], 16)

    def status(self, connection, path="/health"):
        connection.sendall(f"GET {path} HTTP/1.1\r\nHost: {self.node.host}\r\n\r\n".encode())
        return int(connection.recv(65536).split()[1])

    def gauge(self, name):
        page = fetch(f"https://{self.node.host}:{ADMIN}/metrics")[1]
        return float(re.search(rf"^quern_{name}\S* (\S+)", page, re.M)[1])

    def await_audit(self, source):
        until(lambda: f'"from":"{source}"' in self.node.log(), f"the audit log names {source}")


class Public(Fixture):
    def test_each_client_gets_the_certificate_that_it_can_verify(self):
        serial = self.issue_public(key="RSA", days=10)
        self.configure(tables=PUBLIC)
        self.assertIn("its public certificate is valid until", self.check().stdout)
        self.start()
        for port in SQS, ADMIN, CLIENT:
            self.assertEqual(self.serial(port), serial)
            self.assertNotEqual(self.serial(port, "localhost", "../authority.crt"), serial)
        self.assertEqual(self.serial(SQS, None), serial, "a proxy that sends no name")
        self.assertRaises(ssl.SSLCertVerificationError, self.serial, PEER)
        self.site.until_ok("queue", "list")
        self.site.until_ok("--authority", self.folder / "root.crt", "queue", "list")
        self.assertNotIn("certificate expires in", self.node.log())
        self.assertAlmostEqual(self.gauge("certificate_renewal_due_seconds"), time.time() + 7.5 * 86400, delta=3600)
        for name in "certificate_expires_seconds", "public_certificate_expires_seconds":
            self.assertAlmostEqual(self.gauge(name), time.time() + 10 * 86400, delta=3600)

    def test_ports_can_be_chosen(self):
        serial = self.issue_public()
        self.configure(tables=PUBLIC)
        self.refused(self.check("public_tls.ports=peer"), 2, 'must be a list of "sqs", "admin" and "client"')
        self.start(QUERND_PUBLIC_TLS_PORTS="sqs")
        self.assertEqual(self.serial(SQS), serial)
        for port in ADMIN, CLIENT:
            self.assertRaises(ssl.SSLCertVerificationError, self.serial, port)

    def test_tls_12_is_for_http_ports_and_modern_ciphers_only(self):
        self.issue_public(key="RSA")
        self.configure(tables=PUBLIC)
        old = self.context(version=ssl.TLSVersion.TLSv1_2)
        old.load_verify_locations(self.site.cluster / "authority.crt")
        self.start()
        self.assertRaisesRegex(ssl.SSLError, "PROTOCOL_VERSION", self.connect, SQS, old)
        until(lambda: "http_tls_min_version" in self.node.log(), "the log names the setting")
        self.node.stop()
        (self.folder / "log").unlink()
        self.start(QUERND_HTTP_TLS_MIN_VERSION="1.2")
        for port, name in itertools.product((SQS, ADMIN), ("sqs.example.org", "localhost")):
            connection = self.connect(port, old, name)
            self.assertEqual((connection.version(), self.status(connection)), ("TLSv1.2", 200))
        self.assertEqual(self.connect(SQS, self.context()).version(), "TLSv1.3")
        for port in CLIENT, PEER:
            self.assertRaisesRegex(ssl.SSLError, "PROTOCOL_VERSION", self.connect, port, old)
        old.set_ciphers("ECDHE-RSA-AES128-SHA256:AES128-GCM-SHA256")
        self.assertRaisesRegex(ssl.SSLError, "HANDSHAKE_FAILURE", self.connect, SQS, old)

    def test_only_health_checks_pass_without_a_required_certificate(self):
        self.issue_public()
        self.configure(tables="clients_need_certificates = true\n" + PUBLIC)
        self.site.quern("certificate", "client", "worker", "--directory", self.site.cluster)
        self.start()
        known = self.context()
        known.load_cert_chain(self.site.cluster / "client-worker.crt", self.site.cluster / "client-worker.key")
        self.assertEqual(self.status(self.connect(ADMIN, known), "/metrics"), 200)
        self.assertEqual(self.status(self.connect(ADMIN, self.context()), "/metrics"), 403)
        for port in ADMIN, SQS:
            self.assertEqual(self.status(self.connect(port, self.context())), 200)
        self.refused(self.site.quern("queue", "list", check=False), 1, "requires a certificate")


class PublicAlone(Fixture):
    tls = False

    def test_http_ports_use_it_and_the_native_port_stays_plain(self):
        serial = self.issue_public(key="P-384")
        self.configure(tables=PUBLIC)
        self.assertEqual(self.check("sqs=0.0.0.0:9324").returncode, 0)
        self.refused(self.check("client=0.0.0.0:7400"), 2, "TLS is not set up")
        self.start()
        self.assertIn("SQS at https://", self.node.log())
        self.assertEqual([self.serial(SQS), self.serial(ADMIN)], [serial, serial])
        self.site.until_ok("queue", "list")

    def test_the_native_port_uses_it_if_it_is_listed(self):
        self.issue_public()
        self.configure(tables=PUBLIC + 'ports = ["client"]\n')
        self.start()
        self.site.until_ok("--authority", self.folder / "root.crt", "queue", "list")
        self.assertEqual(self.status(self.connect(ADMIN)), 200)


class ShortLived(Fixture):
    def test_the_alert_waits_for_the_last_quarter_of_the_lifetime(self):
        def is_reported():
            return "certificate expires in" in self.site.quern("doctor", check=False).stdout
        self.site.start()
        for hours_past, hours_left, is_due in (19, 5, True), (17, 7, False), (8000, 330, True), (8000, 340, False):
            self.site.certify_between(1, -3600 * hours_past, 3600 * hours_left)
            until(lambda: is_reported() == is_due, f"the report is right with {hours_left} hours left", 20)
        until(lambda: "the certificate expires in 13 days" in self.node.log(), "the log has warned")
        self.assertIn("the certificate expires in less than a day", self.node.log())


class Reload(Fixture):
    def test_a_renewal_in_two_steps_needs_no_signal(self):
        old = self.issue_public()
        self.configure(tables=PUBLIC)
        self.start()
        kept = self.connect(ADMIN, self.context())
        new = self.issue_public("next", key="RSA")
        shutil.copyfile(self.folder / "next.crt", self.folder / "public.crt")
        until(lambda: self.gauge("certificate_reload_failed") == 1, "the mismatch is seen")
        self.assertEqual(self.serial(), old)
        self.assertEqual(self.status(kept), 200)
        until(lambda: "cannot use" in self.site.quern("doctor", check=False).stdout, "the doctor reports it")
        # The node's own certificate does not wait for the public one.
        own = self.serial(PEER, None, "../authority.crt")
        self.site.certify(1, 100)
        until(lambda: self.serial(PEER, None, "../authority.crt") != own, "the node has its new certificate")
        self.assertEqual(self.gauge("certificate_reload_failed"), 1)
        os.rename(self.folder / "next.key", self.folder / "public.key")
        until(lambda: self.serial() == new, "the new pair is in use")
        self.assertEqual(self.gauge("certificate_reload_failed"), 0)
        self.assertEqual(self.node.log().count("the new public certificate cannot be used"), 1)

    def test_all_cores_follow_a_kubernetes_volume(self):
        def project(version):
            (self.folder / version).mkdir()
            serial = self.issue_public(f"{version}/public")
            (self.folder / "..data_tmp").symlink_to(version)
            os.rename(self.folder / "..data_tmp", self.folder / "..data")
            return serial
        old = project("..1")
        for name in "public.crt", "public.key":
            (self.folder / name).symlink_to(f"..data/{name}")
        self.configure("cores = 2", PUBLIC)
        self.start()
        until(lambda: self.node.log().count("SQS at") == 2, "both children are up")
        self.assertEqual([self.serial(ADMIN), self.serial(ADMIN + 1)], [old, old])
        new = project("..2")
        shutil.rmtree(self.folder / "..1")
        until(lambda: self.serial(ADMIN) == self.serial(ADMIN + 1) == new, "both children have the new certificate")
        self.node.stop(signal.SIGTERM)

    def test_a_new_ca_is_followed_and_a_certificate_without_client_auth_is_not(self):
        self.start()
        with open(self.site.cluster / "authority.crt", "a") as file:
            file.write((self.folder / "root.crt").read_text())
        self.issue_node("extendedKeyUsage=serverAuth")
        until(lambda: "lacks the extended key usage clientAuth" in self.node.log(), "the renewal is refused")
        self.assertRaises(ssl.SSLCertVerificationError, self.serial, PEER, None)
        os.kill(self.node.pid(), signal.SIGHUP)
        until(lambda: "SIGHUP: the new certificate cannot be used" in self.node.log(), "a signal gets a response")
        serial = self.issue_node("extendedKeyUsage=serverAuth,clientAuth")
        until(lambda: self.gauge("certificate_reload_failed") == 0, "the good one is in use")
        self.assertEqual(self.serial(PEER, None), serial)

    def test_readiness_follows_the_public_certificate(self):
        self.issue_public(days=1)
        self.configure(tables=PUBLIC)
        self.start(program=PROGRAMS / "quernd-chaos")
        ready = f"https://{self.node.host}:{ADMIN}/ready"
        until(lambda: fetch(ready)[0] == 200, "the node is ready")
        self.node.set_clock(2 * 86400 * 1000)
        until(lambda: "certificate" in fetch(ready)[1], "readiness names the certificate")
        self.assertEqual(fetch(ready)[0], 503)
        self.issue_public()
        until(lambda: "certificate" not in fetch(ready)[1], "the renewal counts")


class Files(Fixture):
    def test_certificates_are_checked_for_their_purpose(self):
        authority = f"tls.authority={self.folder}/root.crt"
        self.issue("servers", "root", *CA, "extendedKeyUsage=serverAuth")
        for extensions, options, sentence in [
                (["extendedKeyUsage=serverAuth"], {}, "lacks the extended key usage clientAuth"),
                (["extendedKeyUsage=clientAuth"], {}, "lacks the extended key usage serverAuth"),
                (["keyUsage=keyAgreement"], {}, "lacks the key usage digitalSignature"),
                ([], {"key": "secp256k1"}, "a kind of key that TLS 1.3 does not allow"),
                ([], {"issuer": "servers"}, "from a CA that lacks the extended key usage clientAuth")]:
            self.issue_node(*extensions, **options)
            self.refused(self.check(authority), 2, sentence)
        self.issue_node()
        self.assertEqual(self.check(authority).returncode, 0)
        self.issue("public", "middle", "extendedKeyUsage=clientAuth")
        self.configure(tables=PUBLIC)
        self.refused(self.check(authority), 2, "public.crt lacks the extended key usage serverAuth")

    def test_an_intermediate_is_enough_as_the_authority(self):
        self.issue_node()
        self.issue("other", "root", *CA)
        self.refused(self.check(f"tls.authority={self.folder}/other.crt"), 2, "is not signed by a CA")
        self.configure("cores = 2")
        self.start(QUERND_TLS_AUTHORITY=str(self.folder / "middle.crt"))
        until(lambda: "node 2 is up" in self.node.log(), "the nodes accept each other")
        for authority in "middle.crt", "root.crt":
            self.site.until_ok("--authority", self.folder / authority, "queue", "list")
        self.node.stop(signal.SIGTERM)

    def test_a_ca_without_a_key_identifier_can_sign(self):
        self.issue("authority", None, *CA, "subjectKeyIdentifier=none", "authorityKeyIdentifier=none")
        self.site.quern("certificate", "client", "worker", "--directory", self.folder)
        self.site.run("openssl", "verify", "-CAfile", self.folder / "authority.crt", self.folder / "client-worker.crt")

    def test_files_as_people_save_them(self):
        self.issue_node()
        certificate, key = self.folder / "node.crt", self.folder / "node.key"
        authority = self.site.cluster / "authority.crt"
        authority.write_bytes(authority.read_bytes().strip() + (self.folder / "root.crt").read_bytes())
        for file in certificate, key, authority:
            file.write_bytes(re.sub(b"(?m)^-----BEGIN", BOM + b"-----BEGIN", file.read_bytes()).replace(b"\n", b"\r\n"))
        self.assertEqual(self.check().returncode, 0, self.check().stderr)
        for file in certificate, key, authority:
            good = file.read_bytes()
            file.write_bytes(good.decode().encode("utf-16"))
            self.refused(self.check(), 2, f"{file.name} is encoded as UTF-16")
            os.truncate(file, 3 << 30)
            self.refused(self.check(), 2, f"{file.name} is too large")
            file.write_bytes(good[:-100])
            self.refused(self.check(), 2, "holds no key" if file == key else "number 2 in")
            file.write_bytes(good)
        self.site.run("openssl", "pkey", "-in", self.folder / "root.key", "-aes128", "-passout", "pass:x", "-out", key)
        self.refused(self.check(), 2, "needs a passphrase")


class LateFiles(Fixture):
    def serve(self, *words, config="node.toml"):
        return self.site.run("quernd", "--config", self.folder / config, *words, check=False)

    def test_a_missing_file_is_worth_a_restart_and_a_wrong_one_is_not(self):
        write_secret(self.folder / "unfilled", "")
        for field in "secret_file", "admin_secret_file", "tls.certificate", "tls.key", "tls.authority":
            self.refused(self.serve(f"--set={field}=not-mounted"), 1, "not-mounted")
            self.refused(self.check(f"{field}=not-mounted"), 2, "not-mounted")
            for text in "", "\n":
                (self.folder / "unfilled").write_text(text)
                self.refused(self.serve(f"--set={field}={self.folder}/unfilled"), 1, "is empty")
        self.refused(self.serve(config="."), 2, "directory")
        self.refused(self.serve(config="absent.toml"), 2, "absent.toml")
        self.issue_node("extendedKeyUsage=serverAuth")
        self.refused(self.serve(), 2, "clientAuth")
        (self.folder / "cluster.secret").write_text("short")
        self.refused(self.serve(), 2, "hexadecimal")

    def test_an_expired_certificate_is_worth_a_restart(self):
        self.issue_public()
        self.configure(tables=PUBLIC)
        self.site.run("openssl", "x509", "-in", self.folder / "public.crt", "-signkey", self.folder / "public.key",
                      "-days", 0, "-out", self.folder / "public.crt")
        self.refused(self.serve(), 1, "expired at")
        self.refused(self.check(), 2, "expired at")

    def redate(self, name, issuer, begins, ends):
        """Signs NAME.crt again, with dates in days from now."""
        (self.site.folder / "ca.cnf").write_text(
            "[ca]\ndefault_ca=d\n[d]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\n"
            "copy_extensions=copy\npolicy=p\n[p]\ncommonName=supplied\n")
        (self.site.folder / "index").write_text("")
        own, signer = self.folder / name, self.folder / issuer
        first, last = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + days * 86400))
                       for days in (begins, ends))
        self.site.run("openssl", "x509", "-x509toreq", "-copy_extensions", "copy", "-ext",
                      "basicConstraints,keyUsage,subjectAltName", "-in", f"{own}.crt", "-key", f"{own}.key",
                      "-out", "request")
        self.site.run("openssl", "ca", "-batch", "-notext", "-config", "ca.cnf", "-in", "request", "-startdate", first,
                      "-enddate", last, "-cert", f"{signer}.crt", "-keyfile", f"{signer}.key", "-out", f"{own}.crt")

    def test_a_certificate_or_its_ca_outside_its_dates_is_worth_a_restart(self):
        trust = f"tls.authority={self.folder}/root.crt"
        for name in "node", "root":
            for begins, ends, words in (-3, -1, "expired at"), (1, 3, "is not valid until"):
                self.issue("root", None, *CA)
                self.issue_node(issuer="root")
                self.redate(name, "root", begins, ends)
                self.refused(self.serve("--set", trust), 1, f"{name}.crt {words}")
                self.refused(self.check(trust), 2, f"{name}.crt {words}")
                self.refused(self.serve(), 2, "is not signed by a CA in tls.authority")

    def test_a_renewed_ca_counts_beside_its_expired_copy(self):
        self.issue_node(issuer="root")
        renewed = (self.folder / "root.crt").read_text()
        self.redate("root", "root", -3, -1)
        with open(self.folder / "root.crt", "a") as file:
            file.write(renewed)
        self.assertIn("is valid", self.check(f"tls.authority={self.folder}/root.crt").stdout)


class Init(SiteTest):
    def names(self, site, file):
        site.run("openssl", "verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", "k/authority.crt", file)
        printed = site.run("openssl", "x509", "-in", file, "-noout", "-ext", "subjectAltName").stdout
        return set(re.findall(r"(?:DNS|IP Address):([^,\s]+)", printed))

    def test_nodes_share_one_address_with_tls_and_no_edits(self):
        site, host = self.site_of(1), address(2)
        made = site.json("init", "--nodes", f"{host},{host}", "--port", 8400, "--tls", "--directory", "k")
        joined = site.json("init", "--nodes", host, "--port", 8420, "--join", host, "--directory", "k")
        nodes = made["nodes"] + joined["nodes"]
        self.assertEqual([node["sqs_url"] for node in nodes], [f"https://{host}:{port}" for port in (8700, 8710, 8720)])
        site.nodes = [Node(site.folder / "k" / node["directory"]) for node in nodes]
        for node in site.nodes:
            node.start()
        site.environment.update(QUERN_ENDPOINTS=nodes[1]["endpoint"], QUERN_SECRET_FILE="k/admin.secret",
                                QUERN_AUTHORITY="k/authority.crt")

        def reachable():
            status = json.loads(site.quern("--json", "cluster", "status", check=False).stdout or "{}")
            return [node["reachable"] for node in status.get("nodes", [])]
        until(lambda: reachable() == [True] * 3, "all three are members")

    def test_extra_names_outlast_renewals_and_reach_new_nodes(self):
        site = self.site_of(1)
        site.quern("init", "--nodes", "quern-0.quern", "--namespace", "jobs", "--name", "sqs.example.org, 192.0.2.1",
                   "--directory", "k")
        site.quern("init", "--nodes", "quern-1.quern", "--join", "quern-0.quern", "--directory", "k")
        site.quern("certificate", "node", 1, "--cluster", (site.folder / "k/cluster.id").read_text().strip(),
                   "--host", "quern-0.quern", "--name", "more.example.org", "--directory", "k")
        for pod, file in (0, "quern-0.quern/node.crt"), (1, "quern-1.quern/node.crt"), (0, "node-1.crt"):
            wanted = {name + ending for name in (f"quern-{pod}.quern", "quern", "quern-sqs")
                      for ending in ("", ".jobs", ".jobs.svc", ".jobs.svc.cluster.local")}
            self.assertLessEqual(wanted | {"sqs.example.org", "192.0.2.1"}, self.names(site, f"k/{file}"))
        self.assertIn("more.example.org", self.names(site, "k/node-1.crt"))
        self.assertIn('sqs = "[::]:9324"', (site.folder / "k/quern-0.quern/node.toml").read_text())

    def test_mistakes_are_named(self):
        site = self.site_of(1)
        for words, sentence in [
                (["--nodes", "localhost", "--name", "a.example"], "add --tls"),
                (["--nodes", "a", "--name", "https://a.example"], "neither a host name nor an address"),
                (["--nodes", "a", "--namespace", "jobs"], "needs the names of pods"),
                (["--nodes", "a,a", "--port", 8400], "listed twice")]:
            self.refused(site.quern("init", *words, "--directory", "k", check=False), 1, sentence)
        self.assertFalse((site.folder / "k").exists())
        joining = site.quern("init", "--nodes", "localhost", "--join", address(1), "--tls", check=False)
        self.refused(joining, 1, "does not use TLS")


class ProxyProtocol(Fixture):
    def sign_wrongly(self, connection):
        """Makes a failed login, whose address the audit log records."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        connection.sendall((f"GET /?Action=ListQueues HTTP/1.1\r\nHost: h\r\nX-Amz-Date: {now}\r\nAuthorization: "
                            f"AWS4-HMAC-SHA256 Credential=admin/{now[:8]}/us-east-1/sqs/aws4_request, "
                            f"SignedHeaders=host;x-amz-date, Signature={'0' * 64}\r\n\r\n").encode())
        self.assertIn(b" 403 ", connection.recv(65536))

    def test_the_header_comes_before_tls_and_only_from_trusted_proxies(self):
        self.configure('trusted_proxies = ["127.0.0.2"]')
        self.start()
        self.site.until_ok("queue", "list")
        context = self.context("../authority.crt")
        text = PROXY_HEADER
        binary = b"\r\n\r\n\0\r\nQUIT\n\x21\x11" + struct.pack(">H4B4B2H", 12, 203, 0, 113, 8, 10, 0, 0, 1, 1, 443)
        for header, source in (text, "203.0.113.7"), (binary, "203.0.113.8"), (b"", "127.0.0.2"):
            self.sign_wrongly(self.connect(SQS, context, header=header, source="127.0.0.2"))
            self.await_audit(source)
        self.assertRaises(OSError, self.connect, SQS, context, header=text, source="127.0.0.3")
        self.assertRaises(OSError, self.connect, PEER, context, header=text, source="127.0.0.2")

    def test_an_unfinished_header_is_closed_and_a_silent_connection_is_not(self):
        self.configure('trusted_proxies = ["127.0.0.1"]')
        self.start()
        silent, opened_ahead = self.connect(ADMIN), self.connect(ADMIN)
        unfinished = self.connect(ADMIN, header=b"PROXY TCP4 ")
        self.assertRaises(ConnectionResetError, unfinished.recv, 1)
        until(lambda: "did not arrive whole in time" in self.node.log(), "the log says why")
        opened_ahead.sendall(PROXY_HEADER)
        for connection in silent, opened_ahead:
            with self.context("../authority.crt").wrap_socket(connection, server_hostname="localhost") as late:
                self.assertEqual(self.status(late), 200)

    def test_a_silent_connection_is_closed_after_the_idle_time(self):
        self.configure('trusted_proxies = ["127.0.0.1"]\nhttp_idle_timeout = "1s"')
        self.start()
        self.assertEqual(self.connect(ADMIN).recv(1), b"")


class TlsAtProxy(Fixture):
    tls = False

    def scheme(self, header):
        connection = http.client.HTTPConnection(self.node.host, SQS)
        connection.sock = self.connect(SQS, header=header)
        return create_queue(self.site, connection, "jobs", f"http://{self.node.host}:{SQS}").split(":")[0]

    def test_the_setting_covers_only_clients_that_the_proxy_names(self):
        self.refused(self.check("proxy_terminates_tls=true"), 2, "needs the proxy's address in trusted_proxies")
        self.configure('trusted_proxies = ["127.0.0.1"]')
        for setting, expected in ("false", "http"), ("true", "https"):
            self.site.start(QUERND_PROXY_TERMINATES_TLS=setting)
            self.assertEqual([self.scheme(header) for header in (PROXY_HEADER, b"PROXY UNKNOWN\r\n", b"")],
                             [expected, "http", "http"])
            self.node.stop(signal.SIGTERM)

    def send(self, header):
        connection = http.client.HTTPConnection(self.node.host, SQS)
        connection.sock = self.connect(SQS, header=header)
        origin = f"http://{self.node.host}:{SQS}"
        return call(self.site, connection, "SendMessage", {"QueueUrl": f"{origin}/queue/jobs", "MessageBody": "x"},
                    origin)

    def test_a_tls_only_policy_admits_the_clients_of_such_a_proxy_and_no_others(self):
        self.configure('trusted_proxies = ["127.0.0.1"]')
        self.site.start()
        self.site.quern("queue", "create", "jobs")
        self.site.quern("queue", "policy", "jobs", stdin=document(TLS_ONLY))
        self.assertIn("aws:SecureTransport", self.send(PROXY_HEADER))
        self.node.stop(signal.SIGTERM)
        self.site.start(QUERND_PROXY_TERMINATES_TLS="true")
        self.assertIn("MessageId", self.send(PROXY_HEADER))
        for header in b"PROXY UNKNOWN\r\n", b"":
            self.assertIn("aws:SecureTransport", self.send(header))


class HAProxy(Fixture):
    tls = False

    def test_it_names_its_clients_and_their_tls(self):
        import boto3
        self.issue_public()
        (self.folder / "public.pem").write_text("".join((self.folder / f"public.{kind}").read_text()
                                                        for kind in ("crt", "key")))
        self.configure('trusted_proxies = ["127.0.0.2"]')
        self.start()
        host = self.node.host
        server = f"server one {host}:%d source 127.0.0.2 check"
        (self.folder / "haproxy.cfg").write_text(f"""
defaults
    mode tcp
    timeout connect 30s
    timeout client 60s
    timeout server 60s
listen native
    bind {host}:8400
    {server % CLIENT} send-proxy
listen plain
    bind {host}:8080
    {server % SQS} send-proxy-v2-ssl
listen secure
    bind {host}:8443 ssl crt {self.folder}/public.pem
    {server % SQS} send-proxy-v2-ssl proxy-v2-options crc32c,authority,ssl-cipher
""")
        self.site.begin("/usr/sbin/haproxy", "-db", "-f", self.folder / "haproxy.cfg")
        self.site.until_ok("--only-endpoints", "--endpoint", f"{host}:8400", "queue", "create", "jobs")
        self.await_audit("127.0.0.1")
        key, secret = self.site.make_user("worker", "all")
        for endpoint in f"https://{host}:8443", f"http://{host}:8080":
            sqs = boto3.client("sqs", "us-east-1", endpoint_url=endpoint, verify=str(self.folder / "root.crt"),
                               aws_access_key_id=key, aws_secret_access_key=secret)
            self.addCleanup(sqs.close)
            url = sqs.create_queue(QueueName=endpoint.split(":")[0])["QueueUrl"]
            self.assertTrue(url.startswith(endpoint + "/"), url)
        self.assertNotIn('"from":"127.0.0.2"', self.node.log())
        self.assertNotIn("PROXY header", self.node.log())


if __name__ == "__main__":
    unittest.main()
