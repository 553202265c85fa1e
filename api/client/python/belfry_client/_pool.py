"""Keeps connections for the next request."""

import http.client
import os
import socket
import time
import weakref

IDLE_TIMEOUT = 5.0
MAX_IDLE = 64

_Idle = list[tuple[http.client.HTTPConnection, int, float]]


class Pool:
    """The idle connections to one node. It has no lock, which a fork could inherit while it is held."""

    def __init__(self) -> None:
        self._idle: _Idle = []
        weakref.finalize(self, _close, self._idle)

    def take(self) -> http.client.HTTPConnection | None:
        """Return a connection of this process that is still open, if there is one."""
        while True:
            try:
                connection, process, since = self._idle.pop()
            except IndexError:
                return None
            if process == os.getpid() and time.monotonic() - since <= IDLE_TIMEOUT and _silent(connection.sock):
                return connection
            connection.close()  # which sends nothing while a parent process has it open

    def give(self, connection: http.client.HTTPConnection) -> None:
        """Keep a connection whose response has been read, or close it."""
        if connection.sock and len(self._idle) < MAX_IDLE:
            self._idle.append((connection, os.getpid(), time.monotonic()))
        else:
            connection.close()


def _silent(sock: socket.socket) -> bool:
    """Report whether the server has neither closed a connection nor sent anything."""
    sock.settimeout(0)
    try:
        socket.socket.recv(sock, 1, socket.MSG_PEEK)  # below TLS, which cannot peek
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def _close(idle: _Idle) -> None:
    for connection, _, _ in idle:
        connection.close()
