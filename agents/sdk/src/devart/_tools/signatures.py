"""Reading and copying the signatures of users' functions, whose annotations may be deferred."""

import functools
import inspect
import sys
from collections.abc import Callable
from typing import Any

if sys.version_info >= (3, 14):
    from annotationlib import Format, get_annotations


def signature_of(function: Callable[..., Any]) -> inspect.Signature:
    """Return a signature, even if its annotations have names that exist only for type checkers."""
    if sys.version_info >= (3, 14):
        return inspect.signature(function, annotation_format=Format.FORWARDREF)
    return inspect.signature(function)


def wrapping(function: Callable[..., Any], wrapper: Callable[..., Any]) -> Callable[..., Any]:
    """Return `wrapper` with the name, docstring and annotations of `function`."""
    functools.update_wrapper(wrapper, function)
    if sys.version_info >= (3, 14):
        # `update_wrapper` omits annotations that were assigned, as those of generated tools are.
        wrapper.__annotate__ = lambda format: get_annotations(function, format=format)
    return wrapper
