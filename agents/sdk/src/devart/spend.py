"""The block in which a hold is reserved and settled."""

from devart._money.spend import Spend

__all__ = ["Spend"]
