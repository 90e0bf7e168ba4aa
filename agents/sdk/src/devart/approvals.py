"""The result of an approval request."""

from devart._steps.approvals import Approval

__all__ = ["Approval"]
