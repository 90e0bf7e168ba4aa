"""Which costs stand out, by NumPy: `{"a": ["1.5", ...]}` gives their places.

Arguments: the method (mean or mad) and the number of deviations.
"""

from __future__ import annotations

import json
import statistics
import sys

import numpy as np


def standing_out(costs: list[float], method: str, deviations: float) -> list[int]:
    """Return the places of the costs above what is usual."""
    values = np.array(costs)
    if method == "mean":
        most = values.mean() + deviations * values.std(ddof=1)
    else:
        median = np.median(values)
        distance = np.median(np.abs(values - median))
        most = median + deviations * distance / statistics.NormalDist().inv_cdf(0.75)
    return [int(place) for place in np.flatnonzero(values > most)]


def main() -> None:
    """Read kinds from standard input, and write the places of each."""
    method, deviations = sys.argv[1], float(sys.argv[2])
    kinds: dict[str, list[str]] = json.load(sys.stdin)
    answer = {
        kind: standing_out([float(cost) for cost in costs], method, deviations)
        for kind, costs in kinds.items()
    }
    json.dump(answer, sys.stdout)


if __name__ == "__main__":
    main()
