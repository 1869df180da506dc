import { readdirSync, readFileSync } from 'node:fs';

/** The ids of all descendants of a process, by default of this one. */
export function descendants(root: number = process.pid): readonly number[] {
  const all = readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? Number(name) : []));
  const children = Map.groupBy(all, parentOf);
  const found = new Set(children.get(root));
  for (const pid of found) for (const child of children.get(pid) ?? []) found.add(child);
  return [...found];
}

function parentOf(pid: number): number | null {
  try {
    return Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  } catch {
    // The process has exited in the meantime.
    return null;
  }
}
