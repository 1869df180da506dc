import { idunnProcesses, procFile } from '../../proofs/lib/large-data/processes.ts';

const LOOK_AGAIN_MS = 100;

/** Each process's private pages, and once the pages of each program, which its processes share. */
function togetherMib(): number {
  const processes = idunnProcesses().map(({ pid, program }) => ({ program, status: procFile(pid, 'status') }));
  const mib = (status: string, field: string): number =>
    Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0) / 1_024;
  const shared = [...Map.groupBy(processes, ({ program }) => program).values()].map((group) =>
    Math.max(...group.map(({ status }) => mib(status, 'RssFile'))),
  );
  return [...shared, ...processes.map(({ status }) => mib(status, 'RssAnon'))].reduce((sum, one) => sum + one, 0);
}

/** The most memory that Idunn's processes and restic take together while `work` runs, in MiB. */
export async function peakMibDuring(work: () => Promise<unknown>): Promise<number> {
  let peak = togetherMib();
  const timer = setInterval(() => (peak = Math.max(peak, togetherMib())), LOOK_AGAIN_MS);
  await work().finally(() => clearInterval(timer));
  return peak;
}
