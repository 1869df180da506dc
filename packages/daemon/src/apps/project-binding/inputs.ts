// Tells the operator's command what a project gets besides its commit, without any value.
import { isSecretReference, sharedNameOf } from '@idunn/config';
import { fingerprintOf } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { MOUNT_MODES_FILE, readMountModes } from '@idunn/kernel/text';
import type { ProjectInputs } from '@idunn/schemas';
import { settingOf } from '../variables/settings.ts';
import type { ProjectDeps } from './change.ts';
import { storedValue } from './stored-value.ts';

export async function projectInputs(
  context: ProjectDeps['context'],
  target: string,
  salt: string,
): Promise<Outcome<ProjectInputs>> {
  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const binding = reading.value.fleet.bindings.get(target)?.binding;
  if (binding?.compose === undefined) return refused(refusal('request-invalid', `${target} is not a Compose project.`));
  const { files = [], dockerfile, profiles, take_over: takeOver } = binding.compose;
  const ofSecret = async (name: string): Promise<string | null> => {
    const bytes = await storedValue(context, binding, name);
    return bytes && fingerprintOf(salt, bytes);
  };

  const variables: ProjectInputs['variables'] = {};
  for (const [name, value] of Object.entries(binding.environment)) {
    const setting = settingOf(value);
    // A local .env must not replace a shared value.
    if (sharedNameOf(binding, name) !== undefined) variables[name] = null;
    else if (isSecretReference(value)) variables[name] = await ofSecret(value.secret);
    else variables[name] = setting?.kind === 'text' ? fingerprintOf(salt, setting.value) : null;
  }

  const { [MOUNT_MODES_FILE]: modesFile, ...others } = binding.compose.untracked;
  const untracked: ProjectInputs['untracked'] = {};
  for (const [path, file] of Object.entries(others))
    untracked[path] = 'secret' in file ? { ...file, fingerprint: await ofSecret(file.secret) } : { variables: file };
  const modes = modesFile && 'secret' in modesFile ? await storedValue(context, binding, modesFile.secret) : null;

  return ok({
    schema: 'idunn.project-inputs/v1',
    files,
    ...(dockerfile !== undefined && { dockerfile }),
    profiles,
    variables,
    untracked,
    modes: readMountModes(String(modes ?? '')),
    takesOver: takeOver !== undefined,
    keepsLfsPointers: binding.source.lfs_pointers === 'keep',
    ...(binding.staging_of !== undefined && { isStaging: true }),
    accept: [...(binding.accept ?? [])],
  });
}
