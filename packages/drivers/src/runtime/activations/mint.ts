import { lstat } from 'node:fs/promises';
import type { MintRequest } from '@idunn/authority';
import {
  canonicalJson,
  freshSeed,
  headerSchema,
  type Outcome,
  ok,
  openEnvelope,
  parseJsonOrNull,
  publicKeyOf,
  refusal,
  refused,
  type SigningKey,
  signEnvelope,
  signingKeyFromSeed,
  verificationKeyOf,
} from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import { chooseUser, gatherSecrets, giveTo, openWay, type SecretValue, takeBack } from '@idunn/system';
import { placePrivate, readIfThere, readOwnIfThere } from '@idunn/system/files';
import type { RunsAs } from '@idunn/system/user/setpriv';
import { z } from 'zod';
import type { Supervisor } from '../supervisor/port.ts';
import {
  type ActivationFiles,
  activationFiles,
  checkSocketPath,
  filesNamed,
  keptNames,
  placeInRoot,
} from './activation-directory.ts';
import { activationStatement, launchDocument, type Minted } from './launch-document.ts';
import type { WorkloadDriverOptions } from './options.ts';
import { Ports } from './ports.ts';
import { probeWords } from './probe-command.ts';
import { placeSecrets, rememberSecrets } from './secrets.ts';

const statementSchema = z.strictObject({
  header: headerSchema,
  record: z.strictObject({
    schema: z.literal('idunn.activation/v1'),
    activation: z.string(),
    incarnation: z.templateLiteral([z.string(), '@sha256:', z.string()]),
    target: z.string(),
    publicKey: z.string(),
    keyId: z.string(),
    endpoint: z.strictObject({ host: z.string(), port: z.int() }).nullable(),
  }),
});

/** Mints activations: directory, keys, documents, secrets and port. */
export class Mint {
  readonly #options: WorkloadDriverOptions;
  readonly #supervisor: Pick<Supervisor, 'prepare' | 'recall'>;
  readonly ports = new Ports(() => this.#keptPorts());
  /** Activations whose secrets were read for a start that follows at once. */
  readonly justMinted = new Set<string>();
  readonly #minting = new Map<string, Promise<Outcome<Activation>>>();

  constructor(options: WorkloadDriverOptions, supervisor: Pick<Supervisor, 'prepare' | 'recall'>) {
    this.#options = options;
    this.#supervisor = supervisor;
  }

  mint(request: MintRequest): Promise<Outcome<Activation>> {
    const running = this.#minting.get(request.activation);
    if (running !== undefined) return running;
    const minting = this.#mint(request).finally(() => this.#minting.delete(request.activation));
    this.#minting.set(request.activation, minting);
    return minting;
  }

  async #mint(request: MintRequest): Promise<Outcome<Activation>> {
    const { remoteDirectory, roots } = this.#options;
    if (request.runtimeRoot !== undefined) {
      const placed = await placeInRoot(roots.runtime, request.activation, request.runtimeRoot);
      if (!placed.ok) return placed;
    }
    const files = activationFiles(roots.runtime, request.activation);
    const fits = checkSocketPath(files.socket);
    if (!fits.ok && remoteDirectory === undefined) return fits;
    if ((await readIfThere(files.launch)) !== null) return this.#earlier(request);
    const keys = await this.#gather(request);
    if (!keys.ok) return keys;
    const port =
      remoteDirectory !== undefined
        ? ok(request.launch.endpoint?.fromPort ?? null)
        : await this.ports.promise(request.activation, request.launch.endpoint, request.takenPorts, request.ahead);
    if (!port.ok) return port;
    const activationSeed = freshSeed();
    const activationKey = signingKeyFromSeed(activationSeed);
    const { endpoint } = request.launch;
    const activation: Activation = {
      schema: 'idunn.activation/v1',
      activation: request.activation,
      incarnation: request.incarnation,
      target: request.expected.target,
      publicKey: publicKeyOf(activationKey.privateKey),
      keyId: activationKey.keyId,
      endpoint: endpoint === null || port.value === null ? null : { host: endpoint.host, port: port.value },
    };
    const { launch, state, health } = request;
    // A remote program has no user on this machine, and its paths are not this machine's.
    const hasUser = launch.identity !== undefined && remoteDirectory === undefined;
    const runs = hasUser ? chooseUser(launch, state, await this.#usersInTurn()) : null;
    const context = {
      launch,
      state,
      activation,
      activationDirectory: remoteDirectory ?? files.directory,
      artifactFile: (artifact: string, path: string) =>
        this.#options.artifactFile(request.expected.release, artifact, path),
      runs,
    };
    const passable = await openWay(context, runs);
    if (!passable.ok) return passable;
    const probe = probeWords(health, context);
    if (!probe.ok) return probe;
    const kept = await rememberSecrets(this.#options, activation.target, request.activation, keys.value.secrets);
    if (!kept.ok) return kept;
    await this.#write(files, { request, activation, probe: probe.value }, { ...keys.value, activationSeed }, runs);
    if (request.ahead !== true) this.justMinted.add(request.activation);
    return ok(activation);
  }

  /** Returns the result of an earlier mint from the signed record. An activation never gets a second key. */
  async #earlier(request: MintRequest): Promise<Outcome<Activation>> {
    const activation = await readActivation(this.#options, request.activation);
    if (!activation.ok) return activation;
    if (activation.value.incarnation !== request.incarnation) {
      return refused(
        refusal(
          'activation-differs',
          `${request.activation} was minted for ${activation.value.incarnation}, not ${request.incarnation}.`,
        ),
      );
    }
    if (activation.value.endpoint !== null) this.ports.remember(request.activation, activation.value.endpoint.port);
    return activation;
  }

  /** Does all the reads that can fail before anything is written. */
  async #gather(request: MintRequest): Promise<Outcome<Credentials>> {
    const { target, signer: keyId } = request.expected;
    const signer = await this.#options.signerKeyFor(target, keyId);
    if (!signer.ok) return signer;
    const secrets = await gatherSecrets(request.launch.secrets, this.#options);
    return secrets.ok ? ok({ signerSeed: seedOf(signer.value), secrets: secrets.value }) : secrets;
  }

  async #write(
    files: ActivationFiles,
    said: Pick<Minted, 'request' | 'activation' | 'probe'>,
    keys: Credentials & { readonly activationSeed: string },
    runs: RunsAs | null,
  ): Promise<void> {
    const { authorityKey, observerEndpoint, fleet, machine } = this.#options;
    const minted: Minted = {
      ...said,
      socket: files.endpoint,
      observer: observerEndpoint(said.activation.target, said.activation.activation),
      audience: { fleet, machine },
      authorityKey,
    };
    const envelope = (payload: unknown): string => `${canonicalJson(signEnvelope(payload, [authorityKey]))}\n`;
    const { health } = said.request;
    const attended = health.kind === 'attended';
    const inside = attended && said.probe && 'socket' in said.probe && { ...said.probe, timeoutMs: health.timeoutMs };
    const seeds = attended ? files.keys.attendant : files.keys.program;
    await takeBack(files.directory);
    await placeSecrets(files, keys.secrets);
    const document = envelope(launchDocument(minted));
    await Promise.all([
      placePrivate(seeds.activation, `${keys.activationSeed}\n`),
      placePrivate(seeds.signer, `${keys.signerSeed}\n`),
      placePrivate(files.activation, envelope(activationStatement(minted))),
      this.#supervisor.prepare?.(said.activation.activation),
      ...(inside ? [placePrivate(files.probe, JSON.stringify(inside))] : []),
      ...(attended ? [] : [placePrivate(files.document, document)]),
    ]);
    if (runs !== null) await giveTo(files.directory, runs);
    // Written last: without this file the mint never returned, and a retry starts from scratch.
    await placePrivate(files.launch, document);
  }

  /** The users of all activations: exited ones first, then running ones, each group oldest first. */
  async #usersInTurn(): Promise<readonly number[]> {
    const { runtime } = this.#options.roots;
    const kept = await Promise.all(
      (await keptNames(runtime)).map(async (name) => {
        const files = filesNamed(runtime, name);
        const status = await lstat(files.directory).catch(() => null);
        if (status === null) return null;
        const said = saidIn(files);
        const lives = said !== null && this.#supervisor.recall(said.activation)?.status === 'running';
        return { uid: status.uid, atMs: status.birthtimeMs, lives };
      }),
    );
    return kept
      .filter((one) => one !== null)
      .toSorted((one, other) => Number(one.lives) - Number(other.lives) || one.atMs - other.atMs)
      .map(({ uid }) => uid);
  }

  /**
   * The ports that earlier daemons reserved, by activation. An exited program keeps none, so that a successor that
   * cannot overlap gets the same port.
   */
  async #keptPorts(): Promise<ReadonlyMap<string, number>> {
    const { runtime } = this.#options.roots;
    const kept = new Map<string, number>();
    for (const name of await keptNames(runtime)) {
      const said = saidIn(filesNamed(runtime, name));
      if (said === null || said.endpoint === null) continue;
      if (this.#supervisor.recall(said.activation)?.status !== 'ended') kept.set(said.activation, said.endpoint.port);
    }
    return kept;
  }
}

interface Credentials {
  readonly signerSeed: string;
  readonly secrets: readonly SecretValue[];
}

/** Reads the activation from Idunn's signed record, never from a file that the program can write. */
export async function readActivation(
  { roots, fleet, machine, authorityKey }: WorkloadDriverOptions,
  activation: string,
): Promise<Outcome<Activation>> {
  const files = activationFiles(roots.runtime, activation);
  const text = await readIfThere(files.activation);
  if (text === null) {
    return refused(refusal('activation-not-minted', `Activation ${activation} has no directory ${files.directory}.`));
  }
  const opened = openEnvelope({
    envelope: parseJsonOrNull(text),
    keys: [verificationKeyOf(authorityKey)],
    schema: 'idunn.activation/v1',
    shape: statementSchema,
    audience: { fleet, machine },
    subject: activation,
  });
  if (opened.ok) return ok(opened.value.payload.record);
  return refused(
    refusal('activation-damaged', `The record of activation ${activation} is not valid: ${opened.refusal.reason}`),
  );
}

const launchSchema = z.looseObject({ header: headerSchema, attended: z.looseObject({}).optional() });

/** Whether a readable launch document, signed by this authority, says that the program is attended. */
export const isAttended = async (options: WorkloadDriverOptions, activation: string): Promise<boolean> =>
  (await attendedSection(options, activation)) !== undefined;

/** Whether the launch document says that no launcher holds the program back until its grant. */
export const runsBeforeGrant = async (options: WorkloadDriverOptions, activation: string): Promise<boolean> =>
  (await attendedSection(options, activation))?.['runsBeforeGrant'] === true;

async function attendedSection(
  options: WorkloadDriverOptions,
  activation: string,
): Promise<Readonly<Record<string, unknown>> | undefined> {
  const text = await readIfThere(activationFiles(options.roots.runtime, activation).launch);
  const opened = openEnvelope({
    envelope: parseJsonOrNull(text ?? ''),
    keys: [verificationKeyOf(options.authorityKey)],
    schema: 'idunn.launch/v1',
    shape: launchSchema,
    audience: { fleet: options.fleet, machine: options.machine },
    subject: activation,
  });
  return opened.ok ? opened.value.payload.attended : undefined;
}

/**
 * Reads the activation record without checking its signature; `null` if unreadable. Use it only where a forged record
 * could do no harm.
 */
function saidIn(files: ActivationFiles): Activation | null {
  const text = readOwnIfThere(files.activation) ?? '';
  const envelope = z.object({ payload: z.string() }).safeParse(parseJsonOrNull(text));
  const payload = parseJsonOrNull(Buffer.from(envelope.data?.payload ?? '', 'base64').toString());
  return statementSchema.safeParse(payload).data?.record ?? null;
}

/** The 32-byte seed of a private key, base64. */
function seedOf(key: SigningKey): string {
  const { d } = key.privateKey.export({ format: 'jwk' });
  if (d === undefined) throw new TypeError('a signing key has a private part');
  return Buffer.from(d, 'base64url').toString('base64');
}
