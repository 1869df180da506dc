import { readFileSync } from 'node:fs';
import { createClient } from '@idunn/client';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import type { ServerOptions } from '../../../tests/e2e/lib/server.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { type Claim, claim } from '../proof.ts';
import { setStage } from './stage.ts';
import type { Written } from './writers.ts';

/** Ghostlight as a unit with dynamic users. The deadlines and the hold leave room for the death of a daemon. */
export async function systemdStage(scope: Pick<Scope, 'after'>, options: ServerOptions = {}) {
  const stage = await setStage(scope, {
    server: options,
    tables: {
      workload: 'driver = "systemd"',
      deadlines: 'handover_ms = 30000\nroute_ms = 30000',
      route: 'hold_ms = 30000',
    },
    binding: (text) => text.replaceAll(/^(?:alternate_)?user = .*\n/gm, ''),
  });
  const { server } = stage;
  const first = (await stage.up()).outcome;
  if (first.outcome !== 'admitted') throw new Error(`the first deployment: ${JSON.stringify(first)}`);
  const client = () => createClient(server.path('/run/idunn/main/operator.sock'));
  const status = async () => {
    const said = await client().status();
    return said.ok ? said.value : null;
  };
  const target = async () => (await status())?.targets.find((one) => one.target === 'ghostlight');
  const units = async (): Promise<readonly string[]> =>
    (await server.sh(`systemctl list-units --all --plain --no-legend 'idunn-main-act*'`)).match(/^\S+/gm) ?? [];
  return {
    ...stage,
    client,
    target,
    /** By its number on this machine. */
    async daemonPid(): Promise<number> {
      const inside = (await until(status, (said) => said !== null))?.daemon.pid;
      const pids = readFileSync(server.path('/sys/fs/cgroup/system.slice/idunn-main.service/cgroup.procs'), 'utf8');
      const isIt = (pid: string): boolean => new RegExp(`^NSpid:.*\\s${inside}$`, 'm').test(statusOf(pid));
      const found = pids.match(/\d+/g)?.find(isIt);
      if (found === undefined) throw new Error(`the daemon ${inside} is not in its unit`);
      return Number(found);
    },
    async outcomeOf(transaction: string): Promise<string> {
      const result = async () => {
        const said = await client().transaction(transaction);
        return said.ok ? said.value.result : null;
      };
      const ended = await until(result, (one) => one !== null);
      return `${ended?.outcome} ${ended?.refusal?.code ?? ''}`.trim();
    },
    /** Waits until the target is healthy, and only the lease holder has a unit. Answers its activation. */
    async settled(): Promise<string> {
      const at = await until(target, (one) => one?.health === 'healthy' && one.transaction === null);
      const holder = at?.lease?.activation ?? 'nobody';
      await until(units, (left) => left.join() === `idunn-main-${holder}.service`);
      return holder;
    },
  };
}

export type SystemdStage = Awaited<ReturnType<typeof systemdStage>>;

export const journalClaims = ({ report, verdict }: Written): readonly Claim[] => [
  claim('writes were acknowledged, and none was lost', report.acked.length > 0 && verdict.lost === 0),
  claim('no write was doubled', verdict.doubled === 0 && report.strays.length === 0),
  claim('the hash chain is intact and epochs only rise', verdict.chainIntact && verdict.epochsRise),
];

function statusOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    // It has ended.
    return '';
  }
}
