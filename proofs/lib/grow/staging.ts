import { appendFile } from 'node:fs/promises';
import type { App, Served } from './app.ts';
import type { Writer } from './visitors.ts';
import type { Machine } from './world.ts';

const COPY = 'idunn ladder copy production staging';
const SCRUB = `
[copy]
neutralise = [{ what = "addresses", statement = "UPDATE notes SET email = 'nobody'" }]
`;

/** Adds staging, deploys a commit there, promotes it, and copies production's data down. */
export async function addStaging(app: App, writer: Writer, source: string, on: Machine): Promise<void> {
  const { world } = app;
  const [staging, domain, row] = [`${app.name}-staging`, `staging.${app.domain}`, app.row('staging')];
  const versionAt = async (name: string): Promise<number> => (await app.get<Served>('/', name)).version;
  await world.point(domain, on);
  const where = on === world.web1 ? '' : ` --on root@${on.name}`;
  await row.type(`idunn ladder add staging --domain ${domain}${where} --accept network`);
  app.claim('staging began without customers', (await app.get<string[]>('/emails', domain)).length === 0);

  await app.commitNextVersion(source);
  await app.type(`idunn up ${staging}`);
  app.claim('only staging got the commit', (await versionAt(domain)) === 2 && (await versionAt(app.domain)) === 1);
  await row.type('IDUNN_ALLOW_GUARDED=1 idunn ladder promote staging production --allow-guarded');
  const [tried, live] = [(await app.status(staging)).admitted?.build, (await app.status()).admitted?.build];
  app.claim('production got the same build', Boolean(live) && live === tried && (await versionAt(app.domain)) === 2);

  await appendFile(world.web1.path(`/etc/idunn/bindings/${staging}.toml`), SCRUB);
  await checkCopy(app, writer, 'the first copy', () => row.type(COPY));
  app.claim('no request to production failed meanwhile', writer.failures.length === 0);
  row.end({ commands: 3, handLines: 2 });
}

/** The machine that production has left still has older data, which a copy must not take. */
export async function copyAfterMove(app: App, writer: Writer): Promise<void> {
  await app.type(`idunn up ${app.name}-staging`);
  await checkCopy(app, writer, 'a copy after the move', () => app.type(COPY));
}

async function checkCopy(app: App, writer: Writer, name: string, copy: () => Promise<unknown>): Promise<void> {
  const [before, domain] = [[...writer.acked], `staging.${app.domain}`];
  await copy();
  const { database = [], uploads = database } = await app.get<Record<string, string[]>>('/notes', domain);
  const isWhole = before.every(({ id }) => database.includes(id) && uploads.includes(id));
  app.claim(`${name} has every row and upload`, isWhole);
  const emails = [await app.get<string[]>('/emails', domain), await app.get<string[]>('/emails')];
  app.claim(`${name} is scrubbed, and production is not`, emails.join() === 'nobody,customer@example.org');
}
