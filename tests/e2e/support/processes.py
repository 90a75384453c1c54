"""The sockets and the threads of a running process, according to /proc."""
import contextlib
import ipaddress
import pathlib
import struct

LISTENS = "0A"  # The state in /proc/net/tcp.


def address_of(text):
    """Parses an address of /proc/net/tcp, which consists of 32-bit words in host byte order."""
    words = struct.unpack(f">{len(text) // 8}I", bytes.fromhex(text))
    address = ipaddress.ip_address(struct.pack(f"={len(words)}I", *words))
    return str(getattr(address, "ipv4_mapped", None) or address)


def listening_sockets(process):
    """The address and the port of each listening socket."""
    directory = pathlib.Path(f"/proc/{process.pid}")
    opened = set()
    for link in (directory / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # The process has closed the descriptor meanwhile.
            opened.add(str(link.readlink()))
    rows = [line.split() for table in directory.glob("net/tcp*") for line in table.read_text().splitlines()[1:]]
    local = [row[1].split(":") for row in rows if row[3] == LISTENS and f"socket:[{row[9]}]" in opened]
    return {(address_of(address), int(port, 16)) for address, port in local}


def thread_names(process):
    names = []
    for thread in pathlib.Path(f"/proc/{process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended meanwhile.
            names.append((thread / "comm").read_text().strip())
    return names
