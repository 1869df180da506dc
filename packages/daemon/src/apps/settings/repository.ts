// Connects a service to a branch on a Git host. Idunn reads that branch before anything is saved.
import type { ChangeSettingsRequest } from '@idunn/client';
import { type Binding, boundSecrets, parseBinding, parseOrigin } from '@idunn/config';
import { tomlOf, withSetting } from '@idunn/config/toml';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { accessOf, inForm } from '../new-service/access.ts';
import { sharedAccessFor } from '../shared/git.ts';
import { branchName } from './notes.ts';
import { fleetWith, type SettingsDeps } from './save.ts';

type Wish = NonNullable<ChangeSettingsRequest['repository']>;

interface Connected {
  readonly text: string;
  readonly secrets: Readonly<Record<string, string>>;
  readonly note: string;
}

const ACCESS_KEYS = ['deploy_key', 'host_keys', 'token', 'token_user', 'ca_file'];

const invalid = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('request-invalid', reason, { remedy }));

const noteOn = (ref: string, commit: string): string =>
  `Idunn can read the repository. The newest commit on ${branchName(ref)} is ${commit.slice(0, 7)}.`;

function refusedInForm({ target, source }: Binding, why: Refusal, deployKey?: string): Outcome<never> {
  if (why.code !== 'minimum-revision-unproven') return refused(inForm(why, deployKey));
  const reason = `That branch lacks the commit ${source.minimum_revision.slice(0, 7)}, with which ${target} began.`;
  const remedy = `Push or merge that commit first. Or change minimum_revision with \`idunn edit ${target}\`.`;
  return refused(refusal(why.code, reason, { remedy }));
}

export async function withRepository(
  deps: SettingsDeps,
  binding: Binding,
  text: string,
  wish: Wish,
): Promise<Outcome<Connected>> {
  const { target, source } = binding;
  const { origin, branch } = wish;
  const usual = origin === source.origin ? source.ref : null;
  const wanted = branch === undefined ? usual : `refs/heads/${branch}`;
  const shared = await sharedAccessFor(deps.context, wish);
  if (!shared.ok) return shared;
  const keepsAccess = origin === source.origin && wish.login === undefined && shared.value === null;
  if (keepsAccess) return withRef(deps, binding, text, wanted ?? source.ref);
  const transport = parseOrigin(origin)?.transport;
  if (transport !== 'https' && transport !== 'ssh')
    return invalid(
      'This is not a Git host’s address.',
      'Give its SSH address, or its https address without a password.',
    );

  const byCommand = `Change the repository with \`idunn edit ${target}\`.`;
  if (origin !== source.origin && binding.forge?.token !== undefined)
    return invalid('The token for commit statuses would go to the new address.', byCommand);
  const { login, settings, secrets, deployKey } = accessOf(wish, transport, shared.value);
  const accessSecret = (source.token ?? source.deploy_key)?.secret;
  const taken = boundSecrets(binding).find(({ name }) => name !== accessSecret && Object.hasOwn(secrets, name));
  if (taken !== undefined) return invalid(`${target} uses the secret ${taken.name} for something else.`, byCommand);

  const head = await deps.drivers.source.look(
    { origin, ref: wanted, login, minimumRevision: source.minimum_revision },
    async ({ ref, commit }) => ({ ref, commit }),
    deps.signal,
  );
  if (!head.ok) return refusedInForm(binding, head.refusal, deployKey);
  const { ref, commit } = head.value;

  // Remove the old credential, so that it is never sent to another host.
  let edited = ACCESS_KEYS.reduce((result, key) => withSetting(result, 'source', key, null), text);
  for (const [key, value] of Object.entries({ origin, ref, ...settings })) {
    edited = withSetting(edited, 'source', key, tomlOf(value));
  }
  return ok({ text: edited, secrets, note: noteOn(ref, commit) });
}

/** Switches to another branch of the same repository, and checks it by planning with the stored credential. */
async function withRef(deps: SettingsDeps, binding: Binding, before: string, ref: string): Promise<Outcome<Connected>> {
  const text = withSetting(before, 'source', 'ref', tomlOf(ref));
  const edited = parseBinding(text, `${binding.target}.toml`);
  if (!edited.ok) return edited;
  const order = { target: binding.target, fleet: fleetWith(deps, edited.value) };
  const planned = await deps.drivers.release.planAny(order, deps.signal);
  if (!planned.ok) return refusedInForm(binding, planned.refusal);
  return ok({ text, secrets: {}, note: noteOn(ref, planned.value.plan.source.commit) });
}
