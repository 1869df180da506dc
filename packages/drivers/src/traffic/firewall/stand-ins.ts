// Has the kernel turn the router's stand-in addresses back into those of its clients.
import { STAND_IN_RANGE } from '@idunn/config/model/stand-ins';
import type { Outcome } from '@idunn/kernel';
import { runFirewallProgram, runNft } from './nft.ts';

/** All fleets of a machine share the table. It holds no state, and no fleet's table has an underscore after `idunn`. */
const TABLE = 'ip idunn_clients';
/** Before Docker's own source NAT. */
const PRIORITY = 90;
const DSCP_VALUES = 64;

/** Lets programs of the machine connect from stand-ins. Safe to repeat. */
export const claimStandIns = (): Promise<Outcome<unknown>> =>
  runFirewallProgram('ip', ['route', 'replace', 'local', STAND_IN_RANGE, 'dev', 'lo']);

/** Without these rules a container sees the stand-in, which is no local address to it either. Safe to repeat. */
export const translateStandIns = (): Promise<Outcome<unknown>> =>
  runNft([
    '--',
    `add table ${TABLE};`,
    `add chain ${TABLE} restore { type nat hook postrouting priority ${PRIORITY}; };`,
    `flush chain ${TABLE} restore;`,
    `add rule ${TABLE} restore ip saddr != ${STAND_IN_RANGE} return;`,
    ...Array.from(
      { length: DSCP_VALUES },
      (_, dscp) => `add rule ${TABLE} restore ip dscp ${dscp} snat to ip saddr & 3.255.255.255 | ${dscp * 4}.0.0.0;`,
    ),
  ]);
