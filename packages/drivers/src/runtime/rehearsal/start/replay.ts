import type { Inspection, RehearsalRequest, ReplayedPage } from '@idunn/authority';
import { type Refusal, refusal } from '@idunn/kernel';
import { channelInGrants } from '@idunn/system';
import { firstLinesOf, linesOf } from '../../logs/failure-log.ts';

/** The rehearser prints this and the request's index before it sends a request. */
const MARK = /idunn: request (\d+)\n/;
const LAST_LINES = 20;
const LINE_CHARACTERS = 500;
/** Only this many failed pages keep their output, which limits the size of an agent's answer. */
const PAGES_WITH_OUTPUT = 20;

/**
 * Says what the binding lets the program reach in spite of its sandbox. A replayed request could send mail or change
 * data there.
 */
export async function whatIsReachable({ launch }: RehearsalRequest): Promise<string | null> {
  const { manager } = launch;
  const writable = manager && 'mounts' in manager ? manager.mounts.find((mount) => mount.writable) : undefined;
  return writable === undefined ? channelInGrants(launch) : `the writable mount ${writable.source}`;
}

/** Gives each failed page the longest output of its tries, because some programs report an error only once. */
export function withOutput(pages: readonly ReplayedPage[], log: string): readonly ReplayedPage[] {
  const parts = log.split(MARK);
  const longest = new Map<number, string>();
  // `split` keeps the captured index, so indexes and outputs alternate.
  for (let at = 1; at < parts.length; at += 2) {
    const [index, text = ''] = [Number(parts[at]), parts[at + 1]];
    if (text.length > (longest.get(index) ?? '').length) longest.set(index, text);
  }
  const failed = pages.filter(({ fault }) => fault !== null).slice(0, PAGES_WITH_OUTPUT);
  return pages.map((page, index) => {
    if (!failed.includes(page)) return page;
    const lines = linesOf(longest.get(index) ?? '');
    const output = [...firstLinesOf(lines, LAST_LINES), ...lines.slice(-LAST_LINES)];
    return { ...page, output: output.map((line) => line.slice(0, LINE_CHARACTERS).toWellFormed()) };
  });
}

/** Gives each process that has exited the end of the log, which all processes share. */
export function withLastLines(
  processes: Inspection['processes'],
  log: readonly string[],
): Pick<Inspection, 'processes'> {
  if (processes === undefined) return {};
  const lastLines = [...new Set(log.filter((line) => !MARK.test(`${line}\n`)))];
  return { processes: processes.map((one) => (one.exit ? { ...one, exit: { ...one.exit, lastLines } } : one)) };
}

/** The refusal for a replay whose program did not start. That fails no deployment, so the log is not kept. */
export function notReplayed(lastLines: readonly string[], verdict: string): Refusal {
  const because = lastLines.findLast((line) => /^(?!\s).*(?:error|bwrap)/i.test(line)) ?? verdict;
  const reason = `the app did not get healthy on a copy, which has no network: ${because}.`;
  return refusal('rehearsal-failed', reason, { detail: { lastLines: [...lastLines] } });
}
