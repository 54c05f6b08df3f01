"""Runs named checks with a client of etcd, and prints a JSON line for each: what it saw, or how it failed.

A check asserts what it can know, and returns what else must be the same on every server.
"""

import faulthandler
import json
import os
import sys
import threading

HANGS_AFTER = 120
"""Seconds. A check takes one; a machine with much else to do takes its time."""
CHECKS = []


def check(function):
    """Adds a check. Its name is a sentence with underscores."""
    CHECKS.append(function)
    return function


def run(*arguments):
    """Runs all checks, in their order."""
    for function in CHECKS:
        line = {"name": function.__name__.replace("_", " ")}
        timer = threading.Timer(HANGS_AFTER, give_up, [line])
        timer.daemon = True
        timer.start()
        try:
            line["saw"] = function(*arguments)
        except Exception as error:
            line["failed"] = f"{type(error).__name__}: {error}"
        timer.cancel()
        say(line)


def give_up(line):
    """Says where every thread is, and ends all: one that hangs cannot be ended alone."""
    faulthandler.dump_traceback()
    say({**line, "failed": f"it hangs for {HANGS_AFTER} s"})
    os._exit(1)


def say(line):
    print(json.dumps(line, default=text), flush=True)


def text(value):
    return value.decode("latin-1") if isinstance(value, bytes) else str(value)


def error_of(call, *arguments, **options):
    """Name and text of the error that a call ends with; of one of gRPC its code and its details."""
    try:
        call(*arguments, **options)
    except Exception as error:
        details = getattr(error, "details", None)
        return f"{error.code()}: {details()}" if callable(details) else f"{type(error).__name__}: {error}"
    raise AssertionError("there was no error")
