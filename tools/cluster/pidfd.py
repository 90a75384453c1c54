"""Process file descriptors, through glibc 2.36 or later.

A Python that was built against old kernel headers, as conda-forge's is, lacks os.pidfd_open.
"""
import ctypes
import os

_LIBC = ctypes.CDLL(None, use_errno=True)


def _checked(result: int) -> int:
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def of_process(pid: int) -> int:
    """Returns a descriptor that becomes readable when the process exits. The caller closes it."""
    return _checked(_LIBC.pidfd_open(pid, 0))


def send_signal(descriptor: int, number: int) -> None:
    _checked(_LIBC.pidfd_send_signal(descriptor, number, None, 0))
