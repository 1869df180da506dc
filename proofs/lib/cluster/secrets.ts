import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { type ClusterFleet, clusterFleet } from '../../../tests/cluster/lib/fleet.ts';
import { clusterFile } from '../../../tests/cluster/lib/layout.ts';
import { addSample } from '../../../tests/cluster/lib/sample.ts';
import { visit } from '../../../tests/cluster/lib/traffic.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { freshValue, piped } from '../../../tests/e2e/lib/secrets.ts';
import { Hunt } from '../hunt.ts';
import { claim, type ProofRun } from '../proof.ts';
import { type ClusterFindings, straysOf } from './stage.ts';

const KINDS = ['replicasets', 'pods', 'services', 'endpointslices', 'configmaps', 'events'];
const COMMANDS = ['status web --json', 'inspect web', 'plan web --json', 'history --json', 'doctor'];
/** As on one machine, the runtime directory has an activation's values until it is retired. */
const GIVEN = /^run\/k\/(?:a|own)\/\w+\/secrets\/[^/]+$/;
const GZIP = 0x1f8b;

/** A pod gets one secret as a variable and one as a file, and prints both. Then they are replaced. */
export async function searchSecrets(scope: Scope, { note }: ProofRun): Promise<ClusterFindings> {
  const [fleet, hunt] = [await clusterFleet(scope), new Hunt()];
  const { namespace } = fleet;
  const web = await addSample(fleet, {
    service: 'required_environment = ["TOKEN", "KEY_FILE"]\nsecrets = ["key"]',
    binding: '[environment]\nTOKEN = { secret = "token" }\nKEY_FILE = "{secret-file:key}"\n[secret.key]\nstored = true',
  });
  const { users } = JSON.parse(readFileSync(namespace.kubeconfig, 'utf8')) as { users: [{ user: { token: string } }] };
  hunt.add(users[0].user.token);
  async function run(words: string, input = ''): Promise<string> {
    const { code, out, err } = await piped(fleet, input, ...words.split(' '));
    if (words !== 'doctor') assert.equal(code, 0, `${words}: ${out}${err}`);
    hunt.answer(`idunn ${words}`, out + err);
    return out;
  }
  await fleet.daemon();
  const delivered: boolean[] = [];
  let newest: readonly string[] = [];
  for (const verb of ['up', 'restart']) {
    const [token, key] = [hunt.add(freshValue()), hunt.add(freshValue())];
    newest = [token, key];
    await run('secret set web token', token);
    await run('secret set web key', key);
    await run(`${verb} web`);
    await straysOf(fleet);
    const url = await web.serves('one');
    const ask = async (path: string): Promise<string> => (await visit(url + path)).body;
    const has = [await ask('/env/TOKEN'), await ask(`/file${await ask('/env/KEY_FILE')}`)];
    await ask(`/say/${token},${key}`);
    const stored = hunt.in(JSON.stringify(await namespace.list('secrets')));
    delivered.push([has, stored].every((values) => values.join() === `${token},${key}`));
    for (const kind of KINDS) hunt.answer(kind, JSON.stringify(await namespace.list(kind)));
  }
  for (const words of COMMANDS) await run(words);
  const logs = [await run('logs web'), await run('logs web --previous')];
  hunt.answer('the audit log', JSON.stringify(await namespace.calls()));
  const blobs = blobsOf(fleet);
  for (const blob of blobs) hunt.answer('an image', blob);
  for (const [file, values] of hunt.files(fleet.work)) {
    const isGiven = GIVEN.test(file) && values.every((value) => newest.includes(value));
    if (!isGiven && file !== 'fleet/prod.kubeconfig') hunt.leaks.add(file);
  }
  await fleet.end();
  note('searched for secrets');
  return {
    figures: { searched: { values: hunt.values, ...hunt.searched, blobs: blobs.length }, leaks: [...hunt.leaks] },
    claims: [
      claim('the pod and its Secret had the newest values, and only those', delivered.every(Boolean)),
      claim(
        'the search read the release inside its image',
        blobs.some((blob) => blob.includes('$build listens')),
      ),
      claim(
        'both logs show where the values stood',
        logs.every((log) => log.includes('[secret ')),
      ),
      claim('no value is in another object, an image, an answer, a record or a log', hunt.leaks.size === 0),
    ],
  };
}

/** The manifests, settings and unpacked layers that the fleet has pushed. */
function blobsOf({ namespace }: ClusterFleet): readonly string[] {
  const store = clusterFile('registry/docker/registry/v2');
  return globSync(`${store}/repositories/${namespace.name}/{_layers,_manifests/revisions}/sha256/*`).map((link) => {
    const bytes = readFileSync(`${store}/blobs/sha256/${basename(link).slice(0, 2)}/${basename(link)}/data`);
    return (bytes.readUInt16BE() === GZIP ? gunzipSync(bytes) : bytes).toString('latin1');
  });
}
