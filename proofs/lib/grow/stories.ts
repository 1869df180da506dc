import type { App, Served } from './app.ts';
import { failOverInRegion, replaceLostMachine, staysOff } from './failover.ts';
import { hasEverything, MARKET_GOES_LIVE } from './market.ts';
import { addMachine, moveBack } from './moves.ts';
import { addStaging, copyAfterMove } from './staging.ts';
import type { Writer } from './visitors.ts';

export type Step = (app: App, writer: Writer) => Promise<unknown>;

/** How one app goes live, and grows. */
export interface Story {
  readonly hasDocker: boolean;
  /** Other apps whose files it has too. */
  readonly basedOn?: readonly string[];
  /** The commands after `idunn setup`. */
  readonly firstUp: readonly string[];
  readonly steps: readonly Step[];
}

const COMMIT_RECIPE = 'git add . && git commit -qm "Deploy with Idunn"';

/** Afterwards, a process of the app on web1 can only be production's. */
const stopStaging: Step = (app) => app.type(`idunn down ${app.name}-staging`);

/** Every commit was pushed to web1 alone, so these commands need the commit that came with the service. */
async function keepsWorking(app: App, source: string): Promise<void> {
  await app.type('idunn env set GREETING=hello');
  const { version, greeting } = await app.get<Served>('/');
  app.claim('after the failover, a variable changed and the commit stayed', version === 2 && greeting === 'hello');
  await app.commitNextVersion(source);
  await app.type('idunn up');
  app.claim('the next commit went live there', (await app.get<Served>('/')).version === 3);
}

export const STORIES: Readonly<Record<string, Story>> = {
  /** SQLite, with a Python that Idunn installs. */
  notes: {
    hasDocker: false,
    firstUp: ['idunn init --domain notes.example.org', COMMIT_RECIPE, 'idunn up'],
    steps: [
      (app, writer) => addStaging(app, writer, 'app.py', app.world.web1),
      stopStaging,
      addMachine,
      copyAfterMove,
      stopStaging,
      failOverInRegion,
      (app) => keepsWorking(app, 'app.py'),
    ],
  },
  /** Added PostgreSQL and Redis, and uploads. It loses the daemon's machine. */
  shop: {
    hasDocker: false,
    firstUp: [
      'idunn init --domain shop.example.org',
      'idunn add postgres',
      'idunn add redis',
      COMMIT_RECIPE,
      'idunn up',
    ],
    steps: [
      (app, writer) => addStaging(app, writer, 'app.py', app.world.web1),
      stopStaging,
      addMachine,
      copyAfterMove,
      stopStaging,
      moveBack,
      (app, writer) => replaceLostMachine(app, writer, app.world.web1, app.world.web3),
      (app) => keepsWorking(app, 'app.py'),
      (app) => staysOff(app, app.world.web1),
    ],
  },
  /** A Compose project, with staging on a server of its own. It loses an agent's machine. */
  album: {
    hasDocker: true,
    firstUp: ['idunn up --domain album.example.org'],
    steps: [
      (app, writer) => addStaging(app, writer, 'server.mjs', app.world.web3),
      stopStaging,
      addMachine,
      copyAfterMove,
      stopStaging,
      (app, writer) => replaceLostMachine(app, writer, app.world.web2, app.world.web1),
      (app) => keepsWorking(app, 'server.mjs'),
      (app) => staysOff(app, app.world.web2),
    ],
  },
  /** Two Compose projects that share a network. They move to an agent, and then lose the daemon's machine. */
  market: {
    hasDocker: true,
    basedOn: ['album'],
    firstUp: MARKET_GOES_LIVE,
    steps: [
      addMachine,
      (app) => hasEverything(app, app.world.web2),
      moveBack,
      (app) => hasEverything(app, app.world.web1),
      (app, writer) => replaceLostMachine(app, writer, app.world.web1, app.world.web3),
      (app) => hasEverything(app, app.world.web3),
    ],
  },
};
