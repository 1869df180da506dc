import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { refusal, refused } from '@idunn/kernel';
import { createPackages, lacking } from '@idunn/replication/packages';
import { NO_MINIO, startMinio } from '@idunn/replication/testing';
import { bindingFor, PackageMachines, put } from '../../testing/package-machines.ts';

const options = { skip: NO_MINIO };
const minio = NO_MINIO ? null : await startMinio({ after });

/** web1 runs shop with an installed Python and a domain. */
async function region(t: TestContext, prefix: string) {
  const machines = new PackageMachines(t, await (minio ?? assert.fail()).bucket(prefix));
  machines.recipe = `${machines.recipe.replace('"sh"', '"python3"')}[tools]\npython = "3.12"\n`;
  const [web1, web2] = [await machines.addHome('web1'), await machines.add('web2')];
  put(
    join(web1.fleet, 'bindings/shop.toml'),
    `tools = ["python"]\n${bindingFor(web1.fleet, '[route.tls]\nacme = true')}`,
  );
  const stored = must(await web1.packages.store('shop', await web1.seal()));
  machines.claim(web1, 1, stored.release);
  return { web2, ...stored };
}

test('a standby installs the home’s very Python, and takes its certificate authority', options, async (t) => {
  const { web2, release, needs } = await region(t, 'tools');
  assert.deepEqual(needs.interpreters, [`arch:${process.arch}`, 'a newer Idunn']);
  assert.deepEqual(lacking(needs), []);
  const file = join(web2.fleet, 'fleet.toml');
  put(file, readFileSync(file, 'utf8').replace(/\[acme][^[]+/, ''));
  const { plan, release: sealed } = must(await web2.packages.local('shop', release));
  const { version, directory } = plan.tools?.[0] ?? assert.fail();
  assert.equal(version, '3.12.1');
  assert.equal(readFileSync(join(directory, 'programs/python3'), 'utf8'), 'web2');
  assert.ok(existsSync(join(directory, '../.uses', sealed.release)), 'no sweep deletes it');
  assert.equal(web2.context.fleet.last.fleet.acme?.directory, 'https://acme.example.org');
});

test('a standby that cannot get the image is not prepared', options, async (t) => {
  const { web2, release } = await region(t, 'image');
  const away = refused(refusal('registry-unreachable', 'No answer.'));
  const drivers = { ...web2.options.drivers, fetchImage: async () => away };
  assert.deepEqual(await createPackages({ ...web2.options, drivers }).install('shop', release), away);
});
