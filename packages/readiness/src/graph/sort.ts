/** `to` comes before the target that has the edge. `label` is printed between the two in a path. */
export interface Precedence {
  readonly to: string;
  readonly label: string;
}

/**
 * Topologically sorts every target reachable from `roots`, otherwise keeping the order of `roots`. An edge that closes
 * a cycle is dropped, and the first cycle is returned as a path. It uses an explicit stack, so chains of any length
 * work.
 */
export function sortTargets(
  roots: Iterable<string>,
  edgesOf: (target: string) => readonly Precedence[],
): { readonly sorted: readonly string[]; readonly cycle: string | null } {
  const sorted = new Set<string>();
  const open = new Set<string>();
  const stack: { readonly target: string; readonly step: string; readonly edges: Iterator<Precedence, undefined> }[] =
    [];
  let cycle: string | null = null;
  const enter = (target: string, step: string): void => {
    open.add(target);
    stack.push({ target, step, edges: edgesOf(target).values() });
  };
  for (const root of roots) {
    if (!sorted.has(root)) enter(root, root);
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      const { value: edge } = top.edges.next();
      if (edge === undefined) {
        stack.pop();
        open.delete(top.target);
        sorted.add(top.target);
      } else if (open.has(edge.to)) cycle ??= [...stack.map(({ step }) => step), edge.label, edge.to].join(' → ');
      else if (!sorted.has(edge.to)) enter(edge.to, `${edge.label} → ${edge.to}`);
    }
  }
  return { sorted: [...sorted], cycle };
}
