import { findProgram, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { runToEnd } from '@idunn/kernel/programs';
import type { DriverTrial } from '@idunn/system';
import { replaceTable } from './table.ts';

export const SEARCH_PATH = '/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin';
const notInstalled = (name: string): string => `The program ${name} is not installed.`;
const LIMITS = { limitMs: 10_000, kill: 'SIGKILL', limitBytes: 64 * 1_024 * 1_024 } as const;

/** Runs nft with these arguments, and returns its output. */
export type Nft = (words: readonly string[]) => Promise<Outcome<string>>;

export const runNft: Nft = (words) => runFirewallProgram('nft', words);

export async function runFirewallProgram(name: string, words: readonly string[]): Promise<Outcome<string>> {
  const program = findProgram(name, SEARCH_PATH);
  if (program === null) return refused(refusal('firewall-not-applied', notInstalled(name)));
  const env = { PATH: SEARCH_PATH, LC_ALL: 'C' };
  const { error, signal, stdout, stderr } = await runToEnd(program, words, { ...LIMITS, env });
  if (error === null) return ok(stdout);
  const why = stderr.trim().split('\n')[0] || `it ended with ${error.code ?? signal}`;
  return refused(refusal('firewall-not-applied', `${name}: ${why}`));
}

/** Asks the kernel to validate a table like Idunn's, without creating it. */
export async function tryFirewall(fleet: string): Promise<DriverTrial> {
  const version = await runNft(['--version']);
  if (!version.ok && findProgram('nft', SEARCH_PATH) === null) {
    const remedy = 'Install nftables, for example with apt-get install nftables, or remove route.firewall.';
    return { kind: 'missing', because: notInstalled('nft'), remedy };
  }
  const checked = await runNft(['--check', '--', ...replaceTable(fleet, { trial: [{ host: '::', port: 1 }] })]);
  if (!checked.ok) {
    const remedy = 'Run the daemon or agent as root, on a kernel with nftables, or remove route.firewall.';
    return { kind: 'unusable', because: checked.refusal.reason, remedy };
  }
  const number = version.ok ? /\d[\d.]*/.exec(version.value)?.[0] : undefined;
  return { kind: 'usable', version: number ?? 'unknown', proves: 'that each allow stands in the kernel' };
}
