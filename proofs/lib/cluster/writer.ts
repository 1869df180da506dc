import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { inSession } from '@idunn/stores';
import { build } from 'rolldown';
import { eventually } from '../../../tests/cluster/lib/admin.ts';
import type { LosableNode } from '../../../tests/cluster/lib/faults.ts';
import { addPodman, type ClusterFleet, clusterFleet } from '../../../tests/cluster/lib/fleet.ts';
import { nodeImage } from '../../../tests/cluster/lib/images.ts';
import { clusterPostgres } from '../../../tests/cluster/lib/postgres.ts';
import { addSample } from '../../../tests/cluster/lib/sample.ts';
import { visit } from '../../../tests/cluster/lib/traffic.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { storeServerUrl } from '../../../tests/e2e/lib/orders.ts';
import { claim, type Proof, round } from '../proof.ts';

interface WriterCounts {
  readonly role: string;
  readonly written: number;
  readonly refused: number;
  readonly lastError: string;
  readonly held: 'open' | 'committed' | 'failed';
}

/** How often the old writer tries while its successor serves. */
const TRIES = 50;
/** The transaction of the grant creates the successor's role (P3), so the server knows when both committed. */
const COUNT = `SELECT count(*) FILTER (WHERE role = $1)::int AS kept,
    count(*) FILTER (WHERE role = $2)::int AS "ofNext",
    count(*) FILTER (WHERE role = $1 AND (pg_xact_commit_timestamp(writes.xmin) <
      (SELECT pg_xact_commit_timestamp(xmin) FROM pg_authid WHERE rolname = $2)) IS NOT TRUE)::int AS late
  FROM writes`;

async function deployWriter(fleet: ClusterFleet, serverUrl: string): Promise<void> {
  const [root, input] = [join(fleet.work, 'orders'), join(import.meta.dirname, 'writer-app.mjs')];
  await mkdir(root);
  const { recipeFile } = await addSample(fleet, {
    target: 'orders',
    service: 'required_environment = ["DATABASE_URL"]',
    recipe: '[[state.store]]\nid = "db"\nkind = "postgres"',
    binding: `[workload]
user = "irc"
[state]
root = "${root}"
postgres = { secret = "postgres" }
[environment]
DATABASE_URL = "{state-url:db}"`,
  });
  const { output } = await build({ input, platform: 'node', external: ['pg-native'], write: false });
  await fleet.commit({ 'orders/app.mjs': output[0].code });
  const image = await nodeImage();
  await fleet.edit(recipeFile, (text) =>
    text
      .replace(/^image = .*/m, `image = "${image}"`)
      .replace('"perl"', '"node"')
      .replace('serve.pl', 'app.mjs'),
  );
  await fleet.daemon();
  storeServerUrl(fleet, serverUrl);
  const { outcome } = await fleet.up('orders');
  assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
}

/** K5: an exclusive writer runs on the node. The cut must leave `port` open, so that it still reaches its server. */
export async function cutOffWriter(
  scope: Scope,
  node: LosableNode,
): Promise<{ readonly port: number; afterCut(): ReturnType<Proof['run']> }> {
  const server = await clusterPostgres(scope, { settings: { track_commit_timestamp: 'on' } });
  const fleet = await clusterFleet(scope);
  await addPodman(scope, fleet);
  await node.place(fleet.namespace, 'losable');
  await deployWriter(fleet, server.url);
  await node.place(fleet.namespace, 'steady');
  const [[pod], url] = [await fleet.namespace.pods(), await fleet.namespace.serviceUrl('orders')];
  assert.equal(pod?.spec.nodeName, node.name);
  const askOld = async (path = '/'): Promise<WriterCounts> =>
    JSON.parse(await node.run('curl', '--max-time', '20', `${pod.status.podIP}:8080${path}`));
  return {
    port: server.port,
    async afterCut() {
      const [cutMs, atCut] = [performance.now(), await askOld()];
      const { body } = await eventually(
        () => visit(url, { timeoutMs: 2_000 }),
        ({ status }) => status === 200,
      );
      const writerReplacedS = round((performance.now() - cutMs) / 1_000);
      const [next, atGrant] = [JSON.parse(body) as WriterCounts, await askOld('/commit')];
      const tries = ({ written, refused }: WriterCounts): number => written + refused;
      const old = await eventually(
        () => askOld(),
        (now) => tries(now) >= tries(atGrant) + TRIES,
      );
      const [rows] = await inSession(server.superuserUrl.replace(/postgres$/, 'orders'), (session) =>
        session.query<{ kept: number; ofNext: number; late: number }>(COUNT, [old.role, next.role]),
      );
      assert.ok(rows);
      const [writesWhileCutOff, refusedLogins] = [old.written - atCut.written, old.refused - atGrant.refused];
      return {
        figures: { writerReplacedS, writesWhileCutOff, refusedLogins, refusal: old.lastError, lateWrites: rows.late },
        claims: [
          claim(
            'the cut-off writer went on writing, and lost no write',
            writesWhileCutOff > 0 && rows.kept >= old.written,
          ),
          claim('a successor wrote under another role', next.role !== old.role && rows.ofNext > 0),
          claim('the old writer kept trying, and the server itself refused it', refusedLogins >= TRIES),
          claim('its open transaction could not commit', old.held === 'failed'),
          claim('none of its writes committed after the grant', rows.late === 0),
        ],
      };
    },
  };
}
