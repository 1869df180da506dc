import { execFile } from 'node:child_process';
import { findProgram, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DriverTrial } from '@idunn/system';
import { replaceTable } from './table.ts';

const PLACES = '/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin';
const NOT_INSTALLED = 'The program nft is not installed.';
const LIMITS = { timeout: 10_000, killSignal: 'SIGKILL', maxBuffer: 64 * 1_024 * 1_024 } as const;

/** Runs nft with these arguments, and returns its output. */
export type Nft = (words: readonly string[]) => Promise<Outcome<string>>;

export const runNft: Nft = (words) =>
  new Promise((resolve) => {
    const found = findProgram('nft', PLACES);
    if (found === null) return resolve(refused(refusal('firewall-not-applied', NOT_INSTALLED)));
    execFile(found, words, { ...LIMITS, env: { PATH: PLACES, LC_ALL: 'C' } }, (error, printed, complaint) => {
      const why = complaint.trim().split('\n')[0] || `it ended with ${error?.signal ?? error?.code}`;
      resolve(error === null ? ok(printed) : refused(refusal('firewall-not-applied', `nft: ${why}`)));
    });
  });

/** Asks the kernel to validate a table like Idunn's, without creating it. */
export async function tryFirewall(fleet: string): Promise<DriverTrial> {
  const version = await runNft(['--version']);
  if (!version.ok && version.refusal.reason === NOT_INSTALLED) {
    const remedy = 'Install nftables, for example with apt-get install nftables, or remove route.firewall.';
    return { kind: 'missing', because: NOT_INSTALLED, remedy };
  }
  const checked = await runNft(['--check', '--', ...replaceTable(fleet, { trial: [{ host: '::', port: 1 }] })]);
  if (!checked.ok) {
    const remedy = 'Run the daemon or agent as root, on a kernel with nftables, or remove route.firewall.';
    return { kind: 'unusable', because: checked.refusal.reason, remedy };
  }
  const number = version.ok ? /\d[\d.]*/.exec(version.value)?.[0] : undefined;
  return { kind: 'usable', version: number ?? 'unknown', proves: 'that each allow stands in the kernel' };
}
