import { readdirSync, readFileSync } from 'node:fs';

/** The ids of all descendants of this process. */
export function descendants(): readonly number[] {
  const all = readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? Number(name) : []));
  const children = Map.groupBy(all, parentOf);
  const found = new Set(children.get(process.pid));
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
