"""Ask the operating system whether the other end of a local TCP connection belongs to this user."""

import os
import platform
import struct
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path

SOCKET_TABLES = Path("/proc/net/tcp"), Path("/proc/net/tcp6")

Address = tuple[str, int]
"""A host's IP address, and a port."""


def lists_all_owners() -> bool:
    """Return whether the system reports the owner of every local connection. WSL can't see a browser on Windows."""
    return _has_socket_table() and "microsoft" not in platform.release().lower()


def is_own_connection(client: Address, server: Address) -> bool:
    """Return whether this process's user holds the client's socket; False if the system doesn't tell."""
    if _has_socket_table():
        return _socket_owner(client, server) == os.geteuid()
    return _is_held_by_own_process(client, server)


def _has_socket_table() -> bool:
    try:
        with SOCKET_TABLES[0].open(encoding="ascii") as table:
            return bool(table.readline() and table.readline())  # some sandboxes have the header alone
    except OSError:
        return False


def _socket_owner(client: Address, server: Address) -> int | None:
    """Return the user id of an open socket in Linux's tables; see proc_net(5)."""
    for path in SOCKET_TABLES:
        with suppress(FileNotFoundError), path.open(encoding="ascii") as table:  # IPv6 may be turned off
            for _, local, remote, _, _, _, _, user, _, inode, *_ in map(str.split, table):
                # A socket that its process has closed has no inode, and may be listed as root's.
                is_candidate = local.endswith(f":{client[1]:04X}") and inode != "0"
                if is_candidate and (_parse_address(local), _parse_address(remote)) == (client, server):
                    return int(user)
    return None


def _parse_address(text: str) -> Address:
    """Parse "0100007F:1EB4", whose host consists of 32-bit words in the machine's byte order."""
    host, port = text.split(":")
    words = [int(host[start : start + 8], 16) for start in range(0, len(host), 8)]
    return _unmapped(ip_address(struct.pack(f"={len(words)}I", *words))), int(port, 16)


def _unmapped(host: IPv4Address | IPv6Address) -> str:
    """Format an address; dual-stack clients, such as Java's, hold 127.0.0.1 as ::ffff:127.0.0.1."""
    return str(getattr(host, "ipv4_mapped", None) or host)


def _is_held_by_own_process(client: Address, server: Address) -> bool:
    """Search this user's processes for the socket. macOS lists the sockets of all processes only to root."""
    import psutil  # lazy, because Linux rarely needs it

    user = psutil.Process().username()
    for process in psutil.process_iter():
        with suppress(psutil.Error, OSError):  # another user's process, or one that has ended
            for connection in process.net_connections("tcp") if process.username() == user else ():
                ends = filter(None, (connection.laddr, connection.raddr))
                if [(_unmapped(ip_address(host)), port) for host, port in ends] == [client, server]:
                    return True
    return False
