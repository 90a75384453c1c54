"""A real ZooKeeper server, from Debian's libzookeeper-java."""
import shutil
import socket
import subprocess

from support.cluster import eventually
from tools.cluster.ports import HOST, free_ports

# TLS needs the second file, which the manifest of the first omits.
CLASS_PATH = "/usr/share/java/zookeeper.jar:/usr/share/java/netty-codec.jar"


class ZooKeeper:
    def __init__(self, directory, authority=None):
        """With an authority, `secure_port` requires TLS and a client certificate."""
        self.directory = directory
        self.port, self.secure_port = free_ports(2)
        self.tls = "" if authority is None else (
            f"secureClientPortAddress={HOST}\nsecureClientPort={self.secure_port}\nssl.hostnameVerification=false\n"
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
            f"ssl.keyStore.location={authority.issue('zookeeper', names=[f'IP:{HOST}']).pem}\n"
            f"ssl.trustStore.location={authority.certificate}\nssl.trustStore.type=PEM\n")
        self.address = f"{HOST}:{self.port}"
        self.process = None

    def start(self):
        command = ["setpriv", "--pdeathsig", "KILL", "java", "-Xmx128m", "-XX:TieredStopAtLevel=1",
                   "-XX:+UseSerialGC", "-Dzookeeper.admin.enableServer=false",
                   "-cp", CLASS_PATH, "org.apache.zookeeper.server.ZooKeeperServerMain",
                   str(self.directory / "zoo.cfg")]
        self.directory.mkdir(exist_ok=True)
        (self.directory / "zoo.cfg").write_text(
            f"clientPortAddress={HOST}\nclientPort={self.port}\ndataDir={self.directory / 'data'}\ntickTime=500\n"
            + self.tls)
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        eventually(self.is_serving, 60, "ZooKeeper serves", pause=0.1)
        return self

    def is_serving(self):
        assert self.process.poll() is None, (self.directory / "log").read_text()
        with socket.create_connection((HOST, self.port), 5) as connection:
            connection.sendall(b"srvr")
            return b"Zookeeper version" in connection.recv(4096)

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait(30)

    def wipe(self):
        shutil.rmtree(self.directory / "data")
