import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { elfHeader, OTHER_CPU } from '../e2e/lib/foreign-code.ts';
import { eventually } from './lib/admin.ts';
import { succeeds } from './lib/commands.ts';
import { enterCluster } from './lib/enter.ts';
import { clusterFleet } from './lib/fleet.ts';
import { REGISTRY } from './lib/layout.ts';
import { addSample } from './lib/sample.ts';

const skip = await enterCluster();

test('a package for another CPU than its image’s gets no pod', { skip }, async (t) => {
  const fleet = await clusterFleet(t);
  const web = await addSample(fleet);
  await fleet.daemon();
  const repository = `${REGISTRY}/${fleet.namespace.name}-web`;
  for (const [tag, cpu] of Object.entries({ foreign: OTHER_CPU, own: process.arch })) {
    await writeFile(join(fleet.repository, 'web/addon.so'), elfHeader(cpu));
    await web.deploy(tag);
    assert.match(
      await succeeds(fleet, 'release', 'push', 'web', `${repository}:${tag}`),
      new RegExp(`runs on +${cpu}`),
    );
  }
  const source = `[source]\npackage = "${repository}"\ntag = "foreign"\n`;
  await web.bind((text) => text.replace(/\[source\][^]*?(?=\[endpoint)/, source));
  const { remedy } = JSON.parse((await fleet.idunn('plan', 'web', '--json')).out).refusal;
  const builder = /\{.*\}/.exec(remedy)?.[0] ?? assert.fail(remedy);
  await mkdir(join(fleet.directory, 'policies'), { recursive: true });
  const policy = `schema = "idunn.policy/v1"\n[trust]\nbuilders = [${builder}]\n`;
  await writeFile(join(fleet.directory, 'policies/web.toml'), policy);
  await web.bind((text) => `policy = "web"\n${text}`);

  const sets = async () => (await fleet.namespace.list('replicasets')).map(({ metadata }) => metadata.name);
  // The first build's set may still be draining.
  const before = await eventually(sets, (names) => names.length === 1);
  const { out, err } = await fleet.idunn('up', 'web');
  assert.match(out + err, new RegExp(`package-mismatch: .* is for ${OTHER_CPU}, and its image is ${process.arch}`));
  assert.deepEqual(await sets(), before);
  await web.bind((text) => text.replace('"foreign"', '"own"'));
  await succeeds(fleet, 'up', 'web');
});
