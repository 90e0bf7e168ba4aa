import type { Placed } from "./graph-layout";

interface Point {
  x: number;
  y: number;
}

export const NODE_HEIGHT = 48;
const NODE_WIDTH = 184;
const LEAST_NODE_WIDTH = 96;

export interface Geometry {
  /** The top left corner of each node. */
  places: ReadonlyMap<string, Point>;
  nodeWidth: number;
  width: number;
  height: number;
  /** The layers run from top to bottom. */
  isVertical: boolean;
}

/** Left to right if that fits into `room` pixels, else whichever direction is narrower. */
export function geometryOf(placed: readonly Placed[], room: number): Geometry {
  const across = measure(placed, NODE_WIDTH, false);
  if (across.width <= room) return across;
  const rows = Math.max(...placed.map(({ row }) => row), 0) + 1;
  const fitting = Math.floor((room + 12) / rows) - 12;
  const down = measure(placed, Math.min(Math.max(fitting, LEAST_NODE_WIDTH), NODE_WIDTH), true);
  return down.width < across.width ? down : across;
}

function measure(placed: readonly Placed[], nodeWidth: number, isVertical: boolean): Geometry {
  const placeOf = ({ layer, row }: Placed) =>
    isVertical
      ? { x: row * (nodeWidth + 12), y: layer * (NODE_HEIGHT + 32) }
      : { x: layer * (nodeWidth + 56), y: row * (NODE_HEIGHT + 16) };
  const places = new Map(placed.map((node) => [node.id, placeOf(node)]));
  const width = Math.max(...[...places.values()].map(({ x }) => x + nodeWidth), 0);
  const height = Math.max(...[...places.values()].map(({ y }) => y + NODE_HEIGHT), 0);
  return { places, nodeWidth, width, height, isVertical };
}

/** The SVG paths of an edge between two nodes, and its middle. */
export function arrowOf(from: Point, to: Point, { nodeWidth, isVertical }: Geometry) {
  const [x1, y1, x2, y2] = isVertical
    ? [from.x + nodeWidth / 2, from.y + NODE_HEIGHT, to.x + nodeWidth / 2, to.y]
    : [from.x + nodeWidth, from.y + NODE_HEIGHT / 2, to.x, to.y + NODE_HEIGHT / 2];
  const bend = Math.max(16, Math.abs(isVertical ? y2 - y1 : x2 - x1) / 2);
  return {
    line: isVertical
      ? `M${x1} ${y1}C${x1} ${y1 + bend} ${x2} ${y2 - bend} ${x2} ${y2 - 4}`
      : `M${x1} ${y1}C${x1 + bend} ${y1} ${x2 - bend} ${y2} ${x2 - 4} ${y2}`,
    head: isVertical ? `M${x2 - 3.5} ${y2 - 6}L${x2} ${y2}l3.5 -6z` : `M${x2 - 6} ${y2 - 3.5}L${x2} ${y2}l-6 3.5z`,
    middle: { x: (x1 + x2) / 2, y: (y1 + y2) / 2 },
  };
}
