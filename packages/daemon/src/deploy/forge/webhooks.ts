import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Requester } from '@idunn/authority';
import type { Webhook } from '@idunn/client';
import { forgeOf } from '@idunn/config';
import { type Outcome, ok, pause, refusal, refused } from '@idunn/kernel';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { problemOf } from '../../access/api/answer.ts';
import type { DaemonContext } from '../../core/context.ts';
import { WEBHOOK_SECRET } from './forge.ts';
import { type SignatureCheck, signatureCheck } from './signature.ts';

/** GitHub and GitLab send no larger payload. */
export const DELIVERY_LIMIT_BYTES = 25 * 1024 * 1024;
/** The least time between two checks of a service's origin that webhooks trigger. */
export const HINT_GAP_MS = 1_000;
/** Every refusal takes this long, so that its time does not tell whether the service has a secret. */
export const REFUSAL_MS = 250;

const TOO_LARGE = problemOf(refusal('request-invalid', 'A delivery may have at most 25 MiB.'));
const UNSIGNED = problemOf(refusal('webhook-unsigned', 'The delivery is not signed with this service’s secret.'));

/** A new webhook secret, in the form that GitLab requires of a signing token. The other forges take any text. */
const freshSecret = (): string => `whsec_${randomBytes(32).toString('base64')}`;

type WebhookDeps = Pick<DaemonContext, 'fleet' | 'secrets' | 'machine' | 'log'>;

/** Makes the services' webhook secrets, and turns signed deliveries into hints. It never parses a payload. */
export class Webhooks {
  readonly #deps: WebhookDeps;
  readonly #hint: (service: string) => void;
  readonly #stopped: AbortSignal;
  /** The services that were just hinted at, and whether a delivery has arrived since. */
  readonly #isDue = new Map<string, boolean>();

  constructor(deps: WebhookDeps, hint: (service: string) => void, stopped: AbortSignal) {
    [this.#deps, this.#hint, this.#stopped] = [deps, hint, stopped];
  }

  async make(target: string, rotates: boolean, origin: string | null, by: Requester): Promise<Outcome<Webhook>> {
    const { fleet, secrets } = this.#deps;
    const reading = await fleet.readFor(target);
    if (!reading.ok) return reading;
    const binding = reading.value.fleet.bindings.get(target)?.binding;
    if (binding === undefined) {
      const detail = { targets: reading.value.targets, unknownName: target };
      return refused(refusal('target-unknown', `No binding names the service ${target}.`, { detail }));
    }
    const value = { name: WEBHOOK_SECRET, bytes: Buffer.from(freshSecret()) };
    const stored = await secrets[rotates ? 'set' : 'add'](target, [value], by);
    const secret = stored.ok ? await secrets.read(target, WEBHOOK_SECRET) : stored;
    if (!secret.ok) return secret;
    return ok({
      schema: 'idunn.webhook/v1',
      target,
      url: origin && `${origin}/hooks/${target}`,
      secret: secret.value.toString(),
      forge: forgeOf(binding).kind,
      deploys: binding.source.poll !== undefined,
      previews: binding.previews !== undefined,
      statuses: binding.forge?.token !== undefined,
    });
  }

  /** Answers `POST /hooks/SERVICE`. A service that has no secret, or does not exist, looks like a wrong signature. */
  async receive({ url, headers, raw }: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const { fleet, secrets, machine, log } = this.#deps;
    const service = url.split(/[/?]/)[2] ?? '';
    const refusalIsDue = pause(machine.timers, REFUSAL_MS);
    const secret = fleet.last.validity.has(service) ? await secrets.read(service, WEBHOOK_SECRET) : null;
    const check = signatureCheck(secret?.ok ? secret.value.toString() : freshSecret(), headers);
    const fits = await readBody(raw, check).catch(() => null);
    if (fits === false) return reply.code(413).header('connection', 'close').send(TOO_LARGE);
    if (fits === null || !check.matches()) return refusalIsDue.then(() => reply.code(401).send(UNSIGNED));
    this.#coalesce(service).catch((err: unknown) => log.error({ part: 'forge', err }, 'a hint was not followed'));
    return reply.code(202).send({ accepted: true });
  }

  /** Passes the first delivery of a burst on at once, and the others as one hint afterwards. */
  async #coalesce(service: string): Promise<void> {
    if (this.#isDue.has(service)) return void this.#isDue.set(service, true);
    try {
      do {
        this.#isDue.set(service, false);
        // The listeners go by the binding as it was last read.
        await this.#deps.fleet.read(service);
        this.#hint(service);
        await pause(this.#deps.machine.timers, HINT_GAP_MS, this.#stopped);
      } while (this.#isDue.get(service) === true && !this.#stopped.aborted);
    } finally {
      this.#isDue.delete(service);
    }
  }
}

/** Feeds the body to the signature check. Returns false if the body is too large. Rejects if the sender goes away. */
async function readBody(request: IncomingMessage, check: SignatureCheck): Promise<boolean> {
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > DELIVERY_LIMIT_BYTES) return false;
    check.update(chunk);
  }
  return true;
}
