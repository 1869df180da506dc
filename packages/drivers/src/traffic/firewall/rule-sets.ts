// Reads the machine's firewall rules. It changes none.
import { realpathSync } from 'node:fs';
import { findProgram } from '@idunn/kernel';
import { sharedRead } from '@idunn/kernel/ownership';
import { dockerUserChain, iptablesInputChains } from './iptables-rules.ts';
import { runFirewallProgram, runNft, SEARCH_PATH } from './nft.ts';
import { nftInputChains, objectsIn } from './nft-rules.ts';
import type { InputChain, Packet } from './packet.ts';
import { isFirewallSetUp } from './set-up.ts';

/** How many named sets of ports or interfaces are read. A rule with a further one is not understood. */
const SET_LIMIT = 16;

export interface RuleSets {
  inputChains(packet: Packet): readonly InputChain[];
  dockerUserChains(packet: Packet): readonly InputChain[];
  /** Why some rules could not be read. */
  readonly unread: readonly string[];
  /** Whether the machine may have rules beyond those that were read. */
  readonly mayHaveOthers: boolean;
}

/** Callers that ask at the same time share one reading, as the services of a status do. */
export const readRuleSets = sharedRead(readAll);

async function readAll(): Promise<RuleSets> {
  const [nft, ip, ip6] = await Promise.all([readNftables(), readIptables('iptables'), readIptables('ip6tables')]);
  // Without its program, nothing has written rules for nftables. Only root can read any rules.
  const installed = [...(findProgram('nft', SEARCH_PATH) === null ? [] : [nft]), ...ip, ...ip6];
  const hasFailed = installed.some(({ unread }) => unread !== undefined);
  return {
    unread: [...installed, nft].flatMap((one) => one.unread ?? []),
    mayHaveOthers: hasFailed && (process.geteuid?.() === 0 || (await isFirewallSetUp())),
    dockerUserChains: (packet) =>
      (packet.family === 'ip' ? ip : ip6).flatMap(({ program, text }) => dockerUserChain(program, text, packet)),
    inputChains(packet) {
      const saved = (packet.family === 'ip' ? ip : ip6).map(({ program, text, isInNftables }) => ({
        isInNftables,
        chains: iptablesInputChains(program, text, packet),
      }));
      // nft lists the tables of iptables-nft too, but shows less of their rules.
      const twins = saved.flatMap(({ isInNftables, chains }) => (isInNftables ? chains : []));
      const isTwin = ({ table, name }: InputChain): boolean =>
        twins.some((one) => `${packet.family} ${one.table}` === table && one.name === name);
      return [
        ...saved.flatMap(({ chains }) => chains),
        ...nftInputChains(nft.listings, packet).filter((chain) => !isTwin(chain)),
      ];
    },
  };
}

async function readNftables(): Promise<{ readonly listings: readonly unknown[]; readonly unread?: string }> {
  // `--terse` leaves out the elements of sets, because a list of banned addresses can have megabytes.
  const listed = await runNft(['--json', '--terse', 'list', 'ruleset']);
  if (!listed.ok) return { listings: [], unread: listed.refusal.reason };
  const listings: unknown[] = [];
  try {
    listings.push(JSON.parse(listed.value));
    const sets = objectsIn(listings, 'set').filter(({ type }) => type === 'inet_service' || type === 'ifname');
    for (const { family, table, name } of sets.slice(0, SET_LIMIT)) {
      const set = await runNft(['--json', 'list', 'set', ...[family, table, name].map(String)]);
      if (set.ok) listings.push(JSON.parse(set.value));
    }
    return { listings };
  } catch {
    return { listings, unread: 'nft printed invalid JSON.' };
  }
}

/** The kernel obeys both of iptables' back ends, whichever of them the plain name leads to. */
function readIptables(plainName: string) {
  const found = ['', '-nft', '-legacy'].flatMap((backEnd) => {
    const path = findProgram(`${plainName}${backEnd}-save`, SEARCH_PATH);
    return path === null ? [] : { program: plainName + backEnd, file: realpathSync(path) };
  });
  const distinct = found.filter((one) => found.find(({ file }) => file === one.file) === one);
  return Promise.all(
    distinct.map(async ({ program, file }) => {
      const saved = await runFirewallProgram(`${program}-save`, []);
      const [text, unread] = saved.ok ? [saved.value, undefined] : ['', saved.refusal.reason];
      return { program, text, unread, isInNftables: file.includes('nft') };
    }),
  );
}
