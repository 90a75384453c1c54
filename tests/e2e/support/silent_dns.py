"""A DNS server that responds only for the names that it knows, as Docker's does on a machine that is offline.

usage: silent_dns.py DIRECTORY [ADDRESS]
Each file of DIRECTORY is a host name, and contains its IPv4 address. If there is a file .delay, each
response is sent after the seconds that it contains.
"""
import pathlib
import socket
import struct
import sys
import threading

ADDRESS = "127.0.0.53"
TYPE_A = 1


def response_to(query: bytes, hosts: pathlib.Path) -> bytes | None:
    host = hosts / query[13:13 + query[12]].decode()
    try:
        address = socket.inet_aton(host.read_text())
    except OSError:
        return None
    end = query.index(0, 12) + 5
    (kind,) = struct.unpack(">H", query[end - 4:end - 2])
    answer = b"\xc0\x0c" + struct.pack(">HHIH", TYPE_A, 1, 0, 4) + address if kind == TYPE_A else b""
    return query[:2] + struct.pack(">HHHHH", 0x8180, 1, len(answer) > 0, 0, 0) + query[12:end] + answer


def main() -> None:
    hosts = pathlib.Path(sys.argv[1])
    delay = hosts / ".delay"
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind((sys.argv[2] if sys.argv[2:] else ADDRESS, 53))
        print("ready", flush=True)
        while True:
            query, client = server.recvfrom(512)
            response = response_to(query, hosts)
            if response and delay.exists():
                threading.Timer(float(delay.read_text()), server.sendto, (response, client)).start()
            elif response:
                server.sendto(response, client)


if __name__ == "__main__":
    main()
