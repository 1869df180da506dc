import { appendFile, writeFile } from 'node:fs/promises';
import type { EventAnswer } from '@idunn/client';
import type { Outcome, Scope } from '../../../tests/e2e/lib/fleet.ts';
import { bootServer, type Server, type ServerOptions } from '../../../tests/e2e/lib/server.ts';
import { ghostlightBinding, makeRepositories } from '../../../tests/e2e/lib/set-up.ts';

export const REPOSITORY = '/opt/src/ghostlight';
export const BINDING = '/etc/idunn/bindings/ghostlight.toml';
/** Ghostlight's route, on the server's loopback. */
export const PORT = 8090;

/** What sets one choice of drivers apart. */
export interface Drivers {
  /** The network is the server's own unless this says otherwise. */
  readonly server?: ServerOptions;
  /** Brings up what the drivers need. The repositories are in `/opt/src`; Idunn is not set up yet. */
  prepare?(server: Server): Promise<void>;
  /** Tables that are added to `fleet.toml`. */
  readonly fleet?: string;
  /** Lines that are added to tables of the binding, by the table's name: `{ workload: 'driver = "systemd"' }`. */
  readonly tables?: Readonly<Record<string, string>>;
  /** Any other change of the binding's text. */
  binding?(text: string): string;
}

export interface Deployment {
  readonly outcome: Outcome;
  readonly events: readonly EventAnswer[];
}

/** A booted server after `idunn setup`, with ghostlight bound and not yet deployed. */
export interface Stage {
  readonly server: Server;
  /** Commits a change, so that the next deployment has something to build. */
  change(): Promise<void>;
  /** `idunn up ghostlight`, whatever its outcome. */
  up(this: void): Promise<Deployment>;
}

export async function setStage(scope: Pick<Scope, 'after'>, drivers: Drivers = {}): Promise<Stage> {
  const server = await bootServer(scope, { network: 'own', ...drivers.server });
  await makeRepositories(server.path('/opt/src'));
  await drivers.prepare?.(server);
  await server.sh('mkdir /srv/ghostlight; idunn setup --yes');
  if (drivers.fleet !== undefined) {
    await appendFile(server.path('/etc/idunn/fleet.toml'), `\n${drivers.fleet}\n`);
    await server.sh('systemctl restart idunn-main');
  }
  const commit = (await server.sh('git rev-parse HEAD', { directory: REPOSITORY })).trim();
  const binding = Object.entries(drivers.tables ?? {}).reduce(withLines, ghostlightBinding(REPOSITORY, commit));
  await writeFile(server.path(BINDING), drivers.binding?.(binding) ?? binding);
  // It makes the users that the binding names.
  await server.sh('idunn setup --yes');
  return {
    server,
    async change() {
      const commit = 'git add NOTES.md; git -c user.name=a -c user.email=a@b commit --quiet --message change';
      await server.sh(`echo change >> NOTES.md; ${commit}`, { directory: REPOSITORY });
    },
    async up() {
      const { code, out, err } = await server.run(['idunn', 'up', 'ghostlight', '--json']);
      if (out === '') throw new Error(`up said nothing, exit ${code}: ${err}`);
      const lines = out.trimEnd().split('\n');
      const events = lines.slice(0, -1).map((line) => JSON.parse(line) as EventAnswer);
      return { outcome: JSON.parse(lines.at(-1) ?? '') as Outcome, events };
    },
  };
}

function withLines(text: string, [table, lines]: readonly [string, string]): string {
  const head = `[${table}]\n`;
  return text.includes(head) ? text.replace(head, () => `${head}${lines}\n`) : `${text}${head}${lines}\n`;
}
