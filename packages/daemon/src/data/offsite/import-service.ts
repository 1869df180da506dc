// Adds an app and its parts to this fleet from another fleet's backup: bindings, secrets, commits and certificates.
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { blankTarget, keyOf, type Requester } from '@idunn/authority';
import type { ImportedService, ImportServiceRequest } from '@idunn/client';
import { type Binding, type BindingDocument, boundWebsites, parseFleet } from '@idunn/config';
import { tableText } from '@idunn/config/toml';
import { acmeDirectory } from '@idunn/drivers';
import { digestBytes, type Outcome, ok, type RecordValue, refusal, refused, replaceFile } from '@idunn/kernel';
import type { SecretStore } from '@idunn/system';
import { grantBinding } from '../../apps/new-service/add.ts';
import { copySharedCredentials } from '../../apps/shared/git.ts';
import { type DaemonContext, RECORDS } from '../../core/context.ts';
import { copySeenCommits } from '../../deploy/polling/poll-once.ts';
import { MACHINE } from '../../hosts/machine.ts';
import { changeFleetFile } from '../../hosts/region/fleet-file.ts';
import { copySecrets, secretsInBackup } from '../backups/served-secrets.ts';
import { pathsIn } from '../records-tool/content.ts';
import { scratchIn, withCopy } from '../records-tool/context.ts';
import { syncTree } from '../records-tool/place.ts';
import { readServed, type Served } from '../records-tool/recover.ts';
import { unpackFleet } from '../records-tool/unpack.ts';
import { bindingsInBackup, fitBindings } from './import-bindings.ts';
import { type ImportIntent, intentFile, nameTaken, readIntent } from './import-intent.ts';
import { bundleOf } from './settings.ts';

/** The two directories of an unpacked fleet. */
interface Unpacked {
  readonly configuration: string;
  readonly state: string;
}

/**
 * Imports a service without starting it. A repeat keeps the bindings that have arrived, which the operator may have
 * corrected.
 */
export async function importService(
  context: DaemonContext,
  request: ImportServiceRequest,
  by: Requester,
): Promise<Outcome<ImportedService>> {
  const { directory } = context.fleet;
  const site = { ...context.machine, directory };
  // The import needs its own scratch directory, because the fleet's backup uses the usual one.
  const parent = join(context.directories.state, '.importing');
  await mkdir(parent, { recursive: true, mode: 0o700 });
  await using scratch = await scratchIn(parent);
  const unpacked = await unpackFleet(site, request.file, join(scratch.path, 'all'));
  if (!unpacked.ok) return unpacked;
  const old = { configuration: join(scratch.path, 'all/configuration'), state: join(scratch.path, 'all/idunn') };
  const present = (await context.fleet.read()).targets;
  const arrived = (await readIntent(context.directories.state, request.service))?.targets ?? [];
  const isHere = (target: string): boolean => present.includes(target) && !arrived.includes(target);
  const all = await bindingsInBackup(old.configuration, request.service, directory, isHere);
  if (!all.ok) return all;
  const begun = await begin(context, request, all.value, isHere);
  if (!begun.ok) return begun;

  return await withCopy(site, join(old.state, RECORDS), async (records): Promise<Outcome<ImportedService>> => {
    const secrets = secretsInBackup(records, old.state, site.clock);
    for (const bound of begun.value.bindings) {
      const copied = await copySeenCommits(records, context.store, bound.binding.target);
      if (!copied.ok) return copied;
      const added = await addTarget(context, bound, { ...old, secrets }, by);
      if (!added.ok) return added;
    }
    const served: Served = {};
    await readServed(records, served);
    // A part that the operator took down stays down. If the whole app was down, this command is to start it.
    const startsAll = served[request.service]?.wasUp === false;
    const targets = all.value.map(({ binding: { target } }) => {
      const last = served[target];
      return { target, served: last ? { ref: '', ...last, wasUp: last.wasUp || startsAll } : null };
    });
    const needsDocker = all.value.some(({ binding }) => binding.compose !== undefined);
    return ok({ schema: 'idunn.imported-service/v1', targets, needsDocker, changes: [...begun.value.changes] });
  });
}

/** Returns the bindings that are still to be written. A refusal leaves the fleet as it was. */
async function begin(
  context: DaemonContext,
  { service, source }: ImportServiceRequest,
  all: readonly BindingDocument[],
  isHere: (target: string) => boolean,
): ReturnType<typeof fitBindings> {
  const { state } = context.directories;
  const present = context.fleet.last.targets;
  const intent: ImportIntent = { source, targets: all.map(({ binding }) => binding.target) };
  const clash = intent.targets.find(isHere);
  if (clash !== undefined) return nameTaken(clash);
  const missing = all.filter(({ binding }) => !present.includes(binding.target));
  const fitted = await fitBindings(context, missing);
  if (!fitted.ok) return fitted;
  const file = intentFile(state, service);
  const written = await replaceFile(file, JSON.stringify(intent));
  return written.kind === 'durable' ? fitted : refused(refusal('files-unusable', `${file}: ${written.because}`));
}

/** Adds one service. Its binding is written last, so that no plan generates a secret or starts on an empty state. */
async function addTarget(
  context: DaemonContext,
  { binding, document }: BindingDocument,
  old: Unpacked & { readonly secrets: SecretStore },
  by: Requester,
): Promise<Outcome<unknown>> {
  const { target } = binding;
  const copied = await copySecrets(old.secrets, context.secrets, target, by);
  if (!copied.ok) return copied;
  const credentials = await copySharedCredentials(old.secrets, context.secrets, binding, by);
  if (!credentials.ok) return credentials;
  await copyFiles(context, binding, old);
  const authority = await copyAuthority(context, binding, old);
  if (!authority.ok) return authority;
  if (binding.state !== undefined) {
    // Record that the service has had a state, so that it starts only after a restore (I15). A conflict means that an
    // earlier attempt has written this record.
    const next = { ...blankTarget(target, MACHINE), state: {} } as unknown as RecordValue;
    const mutations = [{ key: keyOf('target', target), expect: 'absent', next } as const];
    const result = await context.store.commit({ mutations, history: [] });
    if (result.kind === 'unknown') return refused(refusal('store-write-failed', result.because));
  }
  const { file: path, text } = document;
  const grant = { target, binding: { path, text }, users: [], directories: [], replaces: false };
  return grantBinding(context, grant, { digest: digestBytes(text) }, by);
}

/**
 * Copies a service's files from the old fleet, without replacing shared ones. With its old certificates, the service is
 * ready before its domain points here.
 */
async function copyFiles({ directories, fleet }: DaemonContext, binding: Binding, old: Unpacked): Promise<void> {
  const { target, policy } = binding;
  for (const name of [join('pushes', target), bundleOf('', target)])
    await copy(join(old.state, name), join(directories.state, name), true);
  for (const name of boundWebsites(binding).flatMap(({ names }) => names))
    await copy(join(acmeDirectory(old.state), name), join(acmeDirectory(directories.state), name), false);
  await copyNamedFiles(
    fleet.directory,
    [binding, policy && { file: `${fleet.directory}/policies/${policy}.toml` }],
    old,
  );
}

/** Copies the files of the fleet's directory that some settings name. */
async function copyNamedFiles(directory: string, settings: unknown, old: Unpacked): Promise<void> {
  for (const { path } of pathsIn(settings)) {
    const name = relative(directory, path);
    if (/^[^.]/.test(name)) await copy(join(old.configuration, name), path, false);
  }
}

async function copy(from: string, to: string, force: boolean): Promise<void> {
  if (!existsSync(from)) return;
  await mkdir(dirname(to), { recursive: true, mode: 0o700 });
  await cp(from, to, { recursive: true, force });
  await syncTree(to);
}

/**
 * Takes over the old fleet's `[acme]` if this fleet has none. The operator has already agreed to that authority's
 * terms.
 */
async function copyAuthority({ fleet }: DaemonContext, binding: Binding, old: Unpacked): Promise<Outcome<unknown>> {
  const hasAcme = boundWebsites(binding).some(({ tls }) => tls?.acme === true);
  if (!hasAcme || fleet.last.fleet.acme !== undefined) return ok(null);
  const file = join(old.configuration, 'fleet.toml');
  const parsed = parseFleet(await readFile(file), file);
  if (!parsed.ok || parsed.value.fleet.acme === undefined) return parsed;
  await copyNamedFiles(fleet.directory, parsed.value.fleet.acme, old);
  const table = tableText('acme', parsed.value.fleet.acme);
  const change = await changeFleetFile(fleet.directory, (text) => text + table);
  return change.ok ? change.value.write() : change;
}
