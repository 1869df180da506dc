import { NO_COMPOSE_HOST, noImages } from '../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { NO_MINIO } from '../tests/e2e/lib/minio.ts';
import { NO_BARE_WORLD } from './lib/bare-server/machines.ts';
import { App } from './lib/grow/app.ts';
import { STORIES, type Story } from './lib/grow/stories.ts';
import { Writer } from './lib/grow/visitors.ts';
import { makeWorld } from './lib/grow/world.ts';
import { claim, type Proof, type ProofRun } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

export const proof: Proof = {
  name: 'grow',
  promise: 'An app with the defaults gets staging, a second machine and failover in a few commands, under writes.',
  skip: NO_BARE_WORLD || NO_MINIO || NO_COMPOSE_HOST || noImages('postgres:18'),
  async run(run) {
    const chosen = process.env['IDUNN_APPS']?.split(',') ?? (run.quick ? ['notes'] : Object.keys(STORIES));
    const apps: App[] = [];
    for (const [name, story] of Object.entries(STORIES)) {
      if (chosen.includes(name)) apps.push(await withScope((scope) => grow(scope, name, story, run)));
    }
    return {
      figures: Object.fromEntries(
        apps.flatMap(({ name, figures }) => Object.entries(figures).map(([key, value]) => [`${name}: ${key}`, value])),
      ),
      claims: [
        claim('every chosen app was tried', apps.length === chosen.length),
        ...apps.flatMap((app) => app.claims),
      ],
    };
  },
};

async function grow(scope: Scope, name: string, story: Story, { note }: ProofRun): Promise<App> {
  const app = new App(name, await makeWorld(scope, story.hasDocker), note);
  let isDone = false;
  try {
    await app.create(story.basedOn);
    for (const line of ['idunn setup --host root@web1', ...story.firstUp]) await app.type(line);
    const writer = new Writer(app.world, app.domain);
    scope.after(() => writer.stop());
    await writer.more();
    for (const step of story.steps) await step(app, writer);
    isDone = true;
  } catch (error) {
    note(error instanceof Error ? (error.stack ?? error.message) : String(error));
  }
  app.claim('every step ran, and no command was refused', isDone);
  return app;
}
