import { type ReactNode, useMemo, useRef } from "react";
import { cx } from "@/lib/cx";
import { arrowOf, geometryOf, NODE_HEIGHT } from "./graph-geometry";
import { type Edge, layout } from "./graph-layout";
import { Mark, markWord, type State } from "./mark";
import { useWidth } from "./use-width";

export interface GraphNode {
  id: string;
  label: string;
  state?: State;
  /** Below the label: a cost, a count. */
  detail?: ReactNode;
}

interface GraphProps {
  nodes: readonly GraphNode[];
  edges: readonly Edge[];
  /** What it shows, read aloud. */
  label: string;
  onOpen?: (id: string) => void;
  /** The node that is open. */
  openId?: string | null;
  /** Each next to what it leads to, not as early as can be. */
  isLate?: boolean;
}

const PADDING = 16;

/** What leads to what, from left to right; from top to bottom where that does not fit. */
export function Graph({ nodes, edges, label, onOpen, openId, isLate = false }: GraphProps) {
  const ref = useRef<HTMLDivElement>(null);
  const room = useWidth(ref) - PADDING;
  const ids = nodes.map((node) => node.id);
  // States and costs change all the time; the places do not.
  // eslint-disable-next-line react-hooks/exhaustive-deps
  const placed = useMemo(() => layout(ids, edges, isLate), [JSON.stringify([ids, edges])]);
  const geometry = geometryOf(placed, room);
  const { places, nodeWidth, width, height } = geometry;
  return (
    // Scrolled by keyboard, too.
    // eslint-disable-next-line jsx-a11y/no-noninteractive-tabindex
    <div ref={ref} role="group" aria-label={label} tabIndex={0} className="scroll-slim overflow-auto p-2">
      <div className="relative mx-auto" style={{ width, height }}>
        <svg aria-hidden width={width} height={height} className="absolute inset-0 text-line-strong">
          {edges.map((edge) => {
            const [from, to] = [places.get(edge.from), places.get(edge.to)];
            if (!from || !to) return null;
            const { line, head, middle } = arrowOf(from, to, geometry);
            return (
              <g key={`${edge.from} ${edge.to}`}>
                <path d={line} fill="none" stroke="currentColor" strokeWidth="1.5" />
                <path d={head} fill="currentColor" />
                {edge.label && (
                  <text x={middle.x} y={middle.y - 4} textAnchor="middle" className="fill-muted text-xs">
                    {edge.label}
                  </text>
                )}
              </g>
            );
          })}
        </svg>
        {nodes.map((node) => {
          const place = places.get(node.id);
          const look = cx(
            "absolute flex flex-col justify-center rounded border bg-surface px-3 text-left text-sm",
            node.id === openId ? "border-accent" : "border-line-strong",
            onOpen && "transition-colors hover:bg-hover",
          );
          const style = { left: place?.x, top: place?.y, width: nodeWidth, height: NODE_HEIGHT };
          const body = (
            <>
              {node.state ? (
                <Mark state={node.state} label={node.label} />
              ) : (
                <span className="truncate">{node.label}</span>
              )}
              {node.state && <span className="sr-only">{markWord(node.state)}</span>}
              {node.detail && <span className="tabular truncate text-xs text-muted">{node.detail}</span>}
            </>
          );
          return onOpen ? (
            <button
              key={node.id}
              type="button"
              title={node.label}
              style={style}
              className={look}
              onClick={() => onOpen(node.id)}
            >
              {body}
            </button>
          ) : (
            <div key={node.id} title={node.label} style={style} className={look}>
              {body}
            </div>
          );
        })}
      </div>
    </div>
  );
}
