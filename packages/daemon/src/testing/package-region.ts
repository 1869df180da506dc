import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext } from 'node:test';
import { must, mustSee } from '@idunn/authority/testing';
import type { Outcome, Refusal } from '@idunn/kernel';
import type { BlobBucket } from '@idunn/region';
import { NO_MINIO, startMinio } from '@idunn/replication/testing';
import { type PackageMachine, PackageMachines } from './package-machines.ts';

export const options = { skip: NO_MINIO };
const minio = NO_MINIO ? null : await startMinio({ after });

export const SECRETS = { token: 'from-the-store', password: 'from-a-file', vaulted: 'from-a-command' };

export const refusalOf = (outcome: Outcome<unknown>): Refusal =>
  outcome.ok ? assert.fail('not refused') : outcome.refusal;
export const bindingOf = ({ fleet }: PackageMachine): string => join(fleet, 'bindings', 'shop.toml');
export const releasesOf = ({ context }: PackageMachine) =>
  readdirSync(context.directories.releases).filter((name) => name !== 'plans');
export const keysIn = async (bucket: BlobBucket, prefix: string) =>
  mustSee(await bucket.list(prefix)).map(({ key }) => key);

/** web1 is the home of shop and has stored its package; web2 knows nothing of it. */
export async function region(t: TestContext, more = '', before: (home: PackageMachine) => unknown = () => undefined) {
  const bucket = await (minio ?? assert.fail()).bucket(randomBytes(6).toString('hex'));
  const machines = new PackageMachines(t, bucket);
  const [web1, web2] = [await machines.addHome('web1', more), await machines.add('web2')];
  await before(web1);
  const sealed = await web1.seal();
  const { release, needs } = must(await web1.packages.store('shop', sealed));
  machines.claim(web1, 1, release);
  return { bucket, machines, web1, web2, sealed, release, needs };
}
