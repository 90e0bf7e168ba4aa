"""Loggers whose lines nobody can forge: what comes from outside is escaped."""

from __future__ import annotations

import logging
import sys
import traceback
from functools import partial

from devart._core.text import one_line, quoted_lines, text_of


def get_logger(name: str) -> logging.Logger:
    """Return the logger; texts and errors among the arguments of its lines become one line each.

    A handler that raises harms nothing but its line. Titles, names of queues and answers of others
    end in the log. A traceback keeps its lines, each behind a bar.
    """
    logger = logging.getLogger(name)
    logger.addFilter(_escape_arguments)
    logger.addFilter(_quote_traceback)
    logger.handle = partial(_handle, logger)  # type: ignore[method-assign]
    return logger


def _handle(logger: logging.Logger, record: logging.LogRecord) -> None:
    """Log a line; a handler or filter of somebody's that raises ends none of the SDK's threads."""
    try:
        type(logger).handle(logger, record)
    except Exception as error:
        if logging.raiseExceptions:
            sys.stderr.write(f"{_traceback_of(error)}\n")


def _quote_traceback(record: logging.LogRecord) -> bool:
    """Set the text that formatters print; `exc_info` stays, for those who collect errors."""
    if record.exc_info and (error := record.exc_info[1]) is not None:
        record.exc_text = _traceback_of(error)
    return True


def _traceback_of(error: BaseException) -> str:
    return quoted_lines("".join(traceback.format_exception(error)).removesuffix("\n"))


def _escape_arguments(record: logging.LogRecord) -> bool:
    if isinstance(record.args, tuple):
        record.args = tuple(_escaped(argument) for argument in record.args)
    return True


def _escaped(argument: object) -> object:
    if isinstance(argument, str):
        return one_line(argument)
    return one_line(text_of(argument)) if isinstance(argument, BaseException) else argument
