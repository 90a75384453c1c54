"""S3 servers on loopback: a mock that injects faults, and a real SeaweedFS.

Both have the bucket BUCKET. settings() returns the broker's properties, and environment() the variables for a command.
"""
import base64
import collections
import contextlib
import hashlib
import hmac
import http.client
import http.server
import os
import pathlib
import re
import shutil
import socket
import subprocess
import threading
import time
import urllib.parse
import xml.etree.ElementTree
from xml.sax.saxutils import escape

import pytest

from support import cache
from support.cluster import eventually
from tools.cluster.ports import HOST, free_ports

BUCKET = "tiered"
REGION = "us-east-1"
ACCESS_KEY_ID = "dummy"
SECRET_KEY = "dummysecret"
SEAWEEDFS_PACKAGE = "seaweedfs=4.18"


def signature_of(method, target, headers, secret=SECRET_KEY):
    """Signature Version 4, computed independently of Garam. `headers` has the signed ones, in lower case."""
    path, _, query = target.partition("?")
    pairs = sorted(urllib.parse.parse_qsl(query, keep_blank_values=True))
    canonical = "\n".join([
        method, urllib.parse.quote(urllib.parse.unquote(path)),
        urllib.parse.urlencode(pairs, safe="", quote_via=urllib.parse.quote),
        *(f"{name}:{value}" for name, value in sorted(headers.items())), "",
        ";".join(sorted(headers)), headers["x-amz-content-sha256"]])
    scope = [headers["x-amz-date"][:8], REGION, "s3", "aws4_request"]
    text = ["AWS4-HMAC-SHA256", headers["x-amz-date"], "/".join(scope), hashlib.sha256(canonical.encode()).hexdigest()]
    key = f"AWS4{secret}".encode()
    for part in [*scope, "\n".join(text)]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


class S3Server:
    port: int

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()

    @property
    def url(self):
        return f"http://{HOST}:{self.port}"

    def settings(self):
        store = {"s3.bucket.name": BUCKET, "s3.region": REGION, "s3.endpoint.url": self.url,
                 "aws.access.key.id": ACCESS_KEY_ID, "aws.secret.access.key": SECRET_KEY}
        return {"remote.log.storage.system.enable": "true",
                **{f"rsm.config.storage.{key}": value for key, value in store.items()}}

    def environment(self):
        return {"AWS_ENDPOINT_URL_S3": self.url, "AWS_REGION": REGION, "AWS_ACCESS_KEY_ID": ACCESS_KEY_ID,
                "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "AWS_SESSION_TOKEN": ""}

    @contextlib.contextmanager
    def _response(self, method, target, body=b"", port=None):
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        port = port or self.port
        headers = {"host": f"{HOST}:{port}", "x-amz-content-sha256": hashlib.sha256(body).hexdigest(),
                   "x-amz-date": now}
        headers["authorization"] = (
            f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY_ID}/{now[:8]}/{REGION}/s3/aws4_request, "
            f"SignedHeaders={';'.join(headers)}, Signature={signature_of(method, target, headers)}")
        with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=60)) as connection:
            connection.request(method, target, body, headers)
            yield connection.getresponse()

    def request(self, method, target, body=b""):
        """Sends a signed request, and returns its status and body."""
        with self._response(method, target, body) as response:
            return response.status, response.read()

    def download(self, key, port):
        """Reads an object through a proxy's port without keeping it, and returns its size."""
        buffer = bytearray(1 << 20)
        with self._response("GET", f"/{BUCKET}/{key}", port=port) as response:
            assert response.status == 200, response.read()
            return sum(iter(lambda: response.readinto(buffer), 0))


class S3Error(Exception):
    """Its arguments are the status and the code."""


class MockS3(S3Server):
    """An S3 server in memory. The operations are PUT, GET, LIST and DELETE. A test may set these at any time:

    delay       the seconds by which each response is delayed
    failures    by operation, the status and code of its response, such as {"PUT": (503, "SlowDown")}
    secret      the secret key that the server expects

    stop() refuses connections and ends the open ones; the objects stay for the next start().
    """

    def __init__(self):
        self.port, = free_ports(1)
        self.delay = 0.0
        self.failures = {}
        self.secret = SECRET_KEY
        self.objects = {}
        self.requests = collections.Counter()  # By operation, when they arrive.
        self.lock = threading.Lock()
        self.connections = set()
        self._responds = threading.Event()
        self._responds.set()
        self._server = None

    def start(self):
        self._server = _MockServer((HOST, self.port), _MockHandler)
        self._server.store = self
        threading.Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def stop(self):
        if self._server is not None:
            self._server.shutdown()
            self._server.server_close()
            self._server = None
        with self.lock:
            for connection in self.connections:
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)
        self.resume()

    def hang(self):
        """Requests wait until resume() or stop(). They then take effect, also if their client has left."""
        self._responds.clear()

    def resume(self):
        self._responds.set()

    def keys(self, prefix=""):
        with self.lock:
            return sorted(key for key in self.objects if key.startswith(prefix))

    def drop(self, key):
        """Returns the object's bytes, which a test can put back into `objects`."""
        with self.lock:
            return self.objects.pop(key)

    def corrupt(self, key, position):
        """Inverts one byte, so a second call repairs the object."""
        with self.lock:
            damaged = bytearray(self.objects[key])
            damaged[position] ^= 0xFF
            self.objects[key] = bytes(damaged)

    def respond(self, method, target, headers, body):
        """Returns the status, the headers and the body, or raises S3Error."""
        path, _, query = target.partition("?")
        bucket, _, key = urllib.parse.unquote(path)[1:].partition("/")
        operation = "LIST" if method == "GET" and not key else method
        with self.lock:
            self.requests[operation] += 1
        self._responds.wait()
        time.sleep(self.delay)
        self._authenticate(method, target, headers, body)
        if failure := self.failures.get(operation):
            raise S3Error(*failure)
        if bucket != BUCKET:
            raise S3Error(404, "NoSuchBucket")
        with self.lock:
            if operation == "LIST":
                return 200, {}, self._list(dict(urllib.parse.parse_qsl(query)))
            if operation == "GET":
                return self._get(key, headers["range"])
            if operation == "PUT":
                self.objects[key] = body
                return 200, {}, b""
            self.objects.pop(key, None)
            return 204, {}, b""

    def _authenticate(self, method, target, headers, body):
        match = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]*)/\d{8}/([^/]*)/s3/aws4_request, "
                             r"SignedHeaders=(\S+), Signature=(\w+)", headers["authorization"] or "")
        if not match or match[2] != REGION:
            raise S3Error(400, "AuthorizationHeaderMalformed")
        if match[1] != ACCESS_KEY_ID:
            raise S3Error(403, "InvalidAccessKeyId")
        signed = {name: headers[name] for name in match[3].split(";")}
        if "host" not in signed or match[4] != signature_of(method, target, signed, self.secret):
            raise S3Error(403, "SignatureDoesNotMatch")
        # Unlike Amazon S3, the mock accepts no body without a signed digest.
        if signed["x-amz-content-sha256"] == "UNSIGNED-PAYLOAD":
            is_intact = signed.get("content-md5") == base64.b64encode(hashlib.md5(body).digest()).decode()
        else:
            is_intact = signed["x-amz-content-sha256"] == hashlib.sha256(body).hexdigest()
        if not is_intact:
            raise S3Error(400, "BadDigest")

    def _get(self, key, wanted):
        if key not in self.objects:
            raise S3Error(404, "NoSuchKey")
        data = memoryview(self.objects[key])
        if wanted is None:
            return 200, {}, data
        first, last = map(int, wanted.removeprefix("bytes=").split("-"))
        if first >= len(data):
            raise S3Error(416, "InvalidRange")
        last = min(last, len(data) - 1)
        return 206, {"Content-Range": f"bytes {first}-{last}/{len(data)}"}, data[first:last + 1]

    def _list(self, query):
        after = query.get("continuation-token", query.get("start-after", ""))
        keys = sorted(key for key in self.objects if key > after and key.startswith(query.get("prefix", "")))
        page = keys[:min(int(query.get("max-keys", 1000)), 1000)]
        parts = [f"<IsTruncated>{str(len(keys) > len(page)).lower()}</IsTruncated>"]
        parts += [f"<Contents><Key>{escape(key)}</Key><Size>{len(self.objects[key])}</Size></Contents>" for key in page]
        if len(keys) > len(page):
            parts.append(f"<NextContinuationToken>{escape(page[-1])}</NextContinuationToken>")
        return f"<ListBucketResult>{''.join(parts)}</ListBucketResult>".encode()


class _MockServer(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def process_request(self, request, client_address):
        with self.store.lock:
            self.store.connections.add(request)
        super().process_request(request, client_address)

    def shutdown_request(self, request):
        with self.store.lock:
            self.store.connections.discard(request)
        super().shutdown_request(request)


class _MockHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(ConnectionError):  # Tests kill brokers.
            super().handle()

    def log_message(self, *_):
        pass

    def do_GET(self):
        sent = self.rfile.read(int(self.headers["content-length"] or 0))
        try:
            status, headers, body = self.server.store.respond(self.command, self.path, self.headers, sent)
        except S3Error as error:
            status, headers, body = error.args[0], {}, f"<Error><Code>{error.args[1]}</Code></Error>".encode()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_DELETE = do_GET


def seaweedfs_program():
    """The path of `weed`, which is installed into the cache at first. Skips the test if that needs micromamba."""
    entry = cache.ROOT / SEAWEEDFS_PACKAGE.replace("=", "-")
    if not (entry / "complete").exists() and not shutil.which("micromamba"):
        pytest.skip("SeaweedFS comes from conda-forge, which needs micromamba")
    return cache.filled(entry, lambda directory: subprocess.run(
        ["micromamba", "create", "--quiet", "--yes", "--prefix", directory / "env", "--override-channels",
         "--channel", "conda-forge", SEAWEEDFS_PACKAGE], check=True)) / "env/bin/weed"


class SeaweedFs(S3Server):
    """Only for tests that are marked `extended`. stop() kills it, and start() keeps its objects.

    A start takes over twenty seconds, because a new master waits for its volume servers.
    """

    SERVICES = ("s3", "master", "volume", "filer")

    def __init__(self, directory):
        self.program = seaweedfs_program()
        self.directory = directory
        # Each gRPC port would otherwise be 10,000 above its HTTP port, outside this process's block.
        names = [f"{service}.{port}" for service in self.SERVICES for port in ("port", "port.grpc")]
        self.ports = dict(zip(names, free_ports(len(names)), strict=True))
        self.port = self.ports["s3.port"]
        self.process = None

    def start(self):
        self.directory.mkdir(exist_ok=True)
        command = ["setpriv", "--pdeathsig", "KILL", self.program, "server", f"-dir={self.directory}", f"-ip={HOST}",
                   f"-ip.bind={HOST}", "-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-volume.max=200",
                   "-volume.minFreeSpace=0", "-s3", "-s3.port.iceberg=0",
                   "-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock",
                   *(f"-{name}={port}" for name, port in self.ports.items())]
        # It gets none of the user's variables and configuration files.
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "TMPDIR": str(self.directory),
                       "AWS_ACCESS_KEY_ID": ACCESS_KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
                       "AWS_EC2_METADATA_DISABLED": "true"}
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log)
        eventually(self._is_serving, 180, "SeaweedFS stores an object", pause=0.2)
        return self

    def _is_serving(self):
        assert self.process.poll() is None, (self.directory / "log").read_text()[-4000:]
        try:
            self.request("PUT", f"/{BUCKET}")
            # An object of one chunk can be stored before that wait begins.
            return (self.request("PUT", f"/{BUCKET}/ready", bytes(24 << 20))[0] == 200
                    and self.request("DELETE", f"/{BUCKET}/ready")[0] == 204)
        except OSError:
            return False

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait(30)
            # It has no option for the place of these sockets.
            for service in self.SERVICES:
                port = self.ports[f"{service}.port.grpc"]
                pathlib.Path(f"/tmp/seaweedfs-{service}-grpc-{port}.sock").unlink(missing_ok=True)

    def keys(self, prefix=""):
        keys = []
        query = {"list-type": "2", "prefix": prefix}
        while True:
            status, body = self.request("GET", f"/{BUCKET}?{urllib.parse.urlencode(query)}")
            assert status == 200, body
            page = xml.etree.ElementTree.fromstring(body)
            keys += [key.text for key in page.iterfind("{*}Contents/{*}Key") if not key.text.endswith("/")]
            if page.findtext("{*}IsTruncated") != "true":
                return keys
            query["continuation-token"] = page.findtext("{*}NextContinuationToken")
