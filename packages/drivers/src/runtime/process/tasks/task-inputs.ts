import type { StateChange } from '@idunn/authority';
import type { SealedRelease } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import { sealedProgram } from '@idunn/release';
import type { LaunchInput, LaunchWords } from '../../activations/launch-command.ts';
import type { FileDigests } from '../file-digests.ts';

/**
 * A dummy activation for filling placeholders. The service's variables may refer to an endpoint, which a migration
 * lacks.
 */
export function activationOf({ plan: { target, launch }, release }: StateChange, id: string): Activation {
  const { endpoint } = launch;
  return {
    schema: 'idunn.activation/v1',
    activation: id,
    incarnation: `${target}@${release}`,
    target,
    publicKey: '',
    keyId: '',
    endpoint: endpoint && { host: endpoint.host, port: endpoint.fromPort },
  };
}

/** Checks that the executable and the interpreter's entry file are the sealed ones (I2). */
export async function checkSealed(
  { launch }: LaunchInput,
  { argv: [executable], entry }: LaunchWords,
  { target, artifacts }: SealedRelease,
  digests: FileDigests,
): Promise<Outcome<'sealed'>> {
  const sealed = sealedProgram({ target, launch }, artifacts);
  if (!sealed.ok) return sealed;
  const files = [[executable, sealed.value.executableDigest] as const, [entry, sealed.value.entry?.digest] as const];
  for (const [file, digest] of files) {
    if (file === null) continue;
    const fault = await digests
      .of(file)
      .then((found) => (found.digest === digest ? null : 'it has changed'), messageOf);
    if (fault !== null) return refused(refusal('migration-not-sealed', `${file} cannot run the migration: ${fault}.`));
  }
  return ok('sealed');
}
