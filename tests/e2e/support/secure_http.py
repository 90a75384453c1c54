"""Requests to the HTTP listener of a secured broker."""
import base64
import contextlib
import http.client

from support import secure
from support.cluster import PATIENCE
from tools.cluster.ports import HOST


def port_of(security):
    return int(security.cluster[1].settings["garam.http.listener"].rsplit(":", 1)[1])


def basic(user, password=None):
    return "Basic " + base64.b64encode(f"{user}:{password or secure.password_of(user)}".encode()).decode()


def call(security, path, authorization=None, method="GET", tls=True, certificate=None):
    """Returns the status and the body."""
    options = {"context": security.tls_context(certificate)} if tls else {}
    kind = http.client.HTTPSConnection if tls else http.client.HTTPConnection
    with contextlib.closing(kind(HOST, port_of(security), timeout=10 * PATIENCE, **options)) as connection:
        connection.request(method, path, headers={"Authorization": authorization} if authorization else {})
        response = connection.getresponse()
        return response.status, response.read().decode()
