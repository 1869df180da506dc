import type { SecretChanges, SecretList } from '@idunn/client';
import {
  boundSecrets,
  pinnedRef,
  type SecretGrant,
  serverStoreOf,
  sharedCredentialsOf,
  traitsOf,
  withCommandSecrets,
} from '@idunn/config';
import { isWildcardName } from '@idunn/drivers';
import { ok, type Refusal, refusal, refused, SERVERS } from '@idunn/kernel';
import type { SecretChange, SecretValue } from '@idunn/system';
import type { SecretParts } from '../access/api/deps.ts';
import { DASHBOARD } from '../access/page/domain-record.ts';
import type { DaemonContext } from '../core/context.ts';
import { WEBHOOK_SECRET } from '../deploy/forge/forge.ts';
import { credentialUsers } from '../deploy/graph/admitted.ts';
import { admittedDossier } from '../deploy/verify/dossier.ts';
import { admittedSecrets } from './replicas.ts';
import { isSharedName } from './shared/store.ts';
import { previousValue } from './variables/previous.ts';

type Listed = SecretList['secrets'][number];

const NO_VALUE = { version: null, changedAt: null, changedBy: null } as const;

const sourceOf = (secret: SecretGrant): Listed['source'] =>
  'file' in secret ? 'file' : 'command' in secret ? 'command' : 'stored';

const isStored = (secrets: readonly SecretGrant[], name: string): boolean =>
  secrets.some((secret) => secret.name === name && 'storedFor' in secret && secret.storedAs === undefined);

/** Adds to the refusal of a change that its secrets were stored before it failed. */
export const withStoredSecrets = (why: Refusal, names: readonly string[]): Refusal =>
  names.length === 0
    ? why
    : { ...why, reason: `${why.reason} The new value of ${names.join(', ')} is stored already.` };

/** The API handlers for stored secrets. They check against the bindings as last read and the admitted releases. */
export function secretParts(context: DaemonContext): SecretParts {
  const { secrets, fleet, store } = context;
  const boundFor = (target: string): readonly SecretGrant[] => {
    const bound = fleet.last.fleet.bindings.get(target);
    return bound === undefined ? [] : boundSecrets(bound.binding);
  };
  const isSharedCredential = (target: string, name: string): boolean => {
    const source = fleet.last.fleet.bindings.get(target)?.binding.source;
    return source !== undefined && sharedCredentialsOf(source).some(({ secret }) => secret === name);
  };
  const usedBy = async (target: string): Promise<readonly SecretGrant[]> =>
    withCommandSecrets(await admittedSecrets(store, target));

  async function describeChanges(target: string, changes: readonly SecretChange[]): Promise<SecretChanges> {
    const [bound, used] = [boundFor(target), await usedBy(target)];
    const described = changes.map(async (change) => {
      const dependents = await credentialUsers(store, target, change.name);
      const uses = { bound: isStored(bound, change.name), inUse: isStored(used, change.name) };
      return { ...change, ...uses, ...(dependents.length > 0 && { dependents }) };
    });
    // Without a valid binding, nothing can be deployed.
    const live = fleet.last.fleet.bindings.has(target) ? (await admittedDossier(store, target))?.plan : undefined;
    const ref = live && traitsOf(live.state).keepsUnchanged && { ref: pinnedRef(live) };
    return { schema: 'idunn.secret-changes/v1', target, changes: await Promise.all(described), ...ref };
  }

  return {
    dependents: (target) => credentialUsers(store, target),
    async list(only) {
      const visible = (await secrets.list(only)).filter(
        ({ name }) => name !== WEBHOOK_SECRET && !isWildcardName(name) && !isSharedName(name),
      );
      const stored = visible.map(({ target, name, version, changedAtMs, changedBy }): Listed => {
        const bound = isStored(boundFor(target), name);
        const changedAt = new Date(changedAtMs).toISOString();
        return { target, name, source: 'stored', bound, version, changedAt, changedBy };
      });

      // Add the secrets that a binding names but that have no stored value of their own.
      const others = (only === undefined ? fleet.last.targets : [only]).flatMap((target) =>
        boundFor(target)
          .filter(({ name }) => !stored.some((one) => one.bound && one.target === target && one.name === name))
          // A server's login is listed as the password of that server, and shared credentials have their own list.
          .filter((secret) => !('storedAs' in secret) && !isSharedCredential(target, secret.name))
          .map((secret): Listed => ({ target, name: secret.name, source: sourceOf(secret), bound: true, ...NO_VALUE })),
      );
      const all = [...stored, ...others]
        .filter(({ target }) => target !== DASHBOARD)
        .toSorted((a, b) => a.target.localeCompare(b.target) || a.name.localeCompare(b.name));
      return { schema: 'idunn.secrets/v1', secrets: all };
    },
    async set(target, request, by) {
      const values: SecretValue[] = [];
      for (const { name, ...given } of request.secrets) {
        const bytes =
          'value' in given ? ok(Buffer.from(given.value, 'base64')) : await previousValue(context, target, name);
        if (!bytes.ok) return bytes;
        values.push({ name, bytes: bytes.value });
      }
      // Refuse if the binding reads the secret from elsewhere. An operator who rotates a leaked value would wrongly
      // believe it replaced.
      const elsewhere = boundFor(target).find(
        (one) => !isStored([one], one.name) && values.some(({ name }) => name === one.name),
      );
      if (elsewhere !== undefined) {
        const source = 'storedFor' in elsewhere ? 'server' : sourceOf(elsewhere);
        const reason = `The binding of ${target} takes ${elsewhere.name} from a ${source}.`;
        return refused(refusal('secret-not-stored', reason));
      }

      if (values.some(({ name }) => isSharedCredential(target, name))) {
        const remedy = 'Change it for all of its services with idunn secret git set or idunn secret git keygen.';
        return refused(
          refusal('secret-not-stored', `That secret of ${target} is a shared Git credential.`, { remedy }),
        );
      }

      // Only the operator may set the database server's URL, because the daemon connects to it as its own user and
      // reads the files that it names.
      const server = serverStoreOf(fleet.last.fleet.bindings.get(target)?.binding.state);
      if (by.tenant !== 'local' && server && values.some(({ name }) => name === server.secret)) {
        return refused(
          refusal(
            'operator-only',
            `The secret ${server.secret} is Idunn's own login to ${SERVERS[server.kind].title}.`,
          ),
        );
      }

      const stored = request.existing === true ? await secrets.list(target) : values;
      const unset = values.find(({ name }) => !stored.some((one) => one.name === name));
      if (unset !== undefined) {
        const remedy = `Run idunn secret list ${target}, or idunn secret set ${target} ${unset.name}.`;
        return refused(refusal('secret-not-set', `${target} has no stored secret ${unset.name}.`, { remedy }));
      }
      // Only a rotation asks for existing secrets. The old value may have leaked, so nothing may start with it again.
      const changes = await secrets[request.existing === true ? 'rotate' : 'set'](target, values, by);
      return changes.ok ? ok(await describeChanges(target, changes.value)) : changes;
    },
    async remove(target, name, by) {
      if (isStored(await usedBy(target), name)) {
        return refused(refusal('secret-in-use', `${target} could not be restarted without ${name}.`));
      }
      const [dependent] = await credentialUsers(store, target, name);
      if (dependent !== undefined) {
        return refused(refusal('secret-in-use', `${dependent} could not be restarted without ${name} of ${target}.`));
      }
      const removed = await secrets.remove(target, name, by);
      return removed.ok ? ok(await describeChanges(target, [removed.value])) : removed;
    },
    async rotateKey(by) {
      const rotated = await secrets.rotateKey(by);
      return rotated.ok ? ok({ schema: 'idunn.secret-key/v1', reencrypted: rotated.value }) : rotated;
    },
  };
}
