/** Each name and its successors, in declaration order. */
export type Edges = ReadonlyMap<string, readonly string[]>;

/**
 * The first cycle found in declaration order, as a closed path such as `[a, b, a]`. Returns `null` if there is none.
 */
export function cycleIn(edges: Edges): readonly string[] | null {
  const done = new Set<string>();
  const path: string[] = [];
  const visit = (node: string): readonly string[] | null => {
    if (done.has(node)) return null;
    const start = path.indexOf(node);
    if (start >= 0) return [...path.slice(start), node];
    path.push(node);
    for (const next of edges.get(node) ?? []) {
      const cycle = visit(next);
      if (cycle !== null) return cycle;
    }
    path.pop();
    done.add(node);
    return null;
  };
  for (const node of edges.keys()) {
    const cycle = visit(node);
    if (cycle !== null) return cycle;
  }
  return null;
}

/** A shortest path, including both ends. Ties go to the edge declared first. Returns `null` if there is no path. */
export function shortestPath(edges: Edges, from: string, to: string): readonly string[] | null {
  const cameFrom = new Map<string, string | null>([[from, null]]);
  // The map is also the queue of this breadth-first search, because its iterator visits new entries.
  for (const node of cameFrom.keys()) {
    if (node === to) return backFrom(to, cameFrom);
    for (const next of edges.get(node) ?? []) if (!cameFrom.has(next)) cameFrom.set(next, node);
  }
  return null;
}

function backFrom(end: string, cameFrom: ReadonlyMap<string, string | null>): readonly string[] {
  const path: string[] = [];
  for (let node: string | null = end; node !== null; node = cameFrom.get(node) ?? null) path.unshift(node);
  return path;
}

/** The number of edges in the longest path to each name. The graph must be acyclic. */
export function depths(edges: Edges): ReadonlyMap<string, number> {
  const predecessors = new Map([...edges.keys()].map((node) => [node, [] as string[]]));
  for (const [node, successors] of edges) for (const next of successors) predecessors.get(next)?.push(node);
  const depthByNode = new Map<string, number>();
  const depthOf = (node: string): number => {
    const depth = depthByNode.get(node) ?? Math.max(-1, ...(predecessors.get(node) ?? []).map(depthOf)) + 1;
    depthByNode.set(node, depth);
    return depth;
  };
  for (const node of edges.keys()) depthOf(node);
  return depthByNode;
}
