import { MachineSilent } from '@idunn/authority';
import { type Json, type Refusal, refusal, refused, unknown } from '@idunn/kernel';
import { copyListener, isAwaited } from '@idunn/kernel/helper';
import { COPY_STEP } from '@idunn/kernel/messages';
import type { ReleaseProgress } from '@idunn/release';
import { z } from 'zod';
import type { Caller } from '../connection.ts';
import { AWAITED, CALLS, type CarriedPorts, replySchema } from './calls.ts';
import { count, list, object, text } from './common-shapes.ts';
import type { CallRow } from './row.ts';
import { type SealSecret, sendSecrets, storedSecretsOf } from './secret-calls.ts';

const notesSchema = list(object({ step: text, text, waitedMs: z.exactOptional(count) }));

/**
 * Creates a port whose methods are calls to the agent. An optional method exists only while the agent's greeting lists
 * it. With `seal`, the stub first sends the stored secrets that a call needs.
 */
export function stubOf<Port extends keyof CarriedPorts>(
  caller: Caller,
  machine: string,
  port: Port,
  seal?: SealSecret,
) {
  async function callAgent(method: string, row: CallRow, args: readonly unknown[]): Promise<unknown> {
    const signal = args.find((one) => one instanceof AbortSignal);
    const listener = args.find((one) => typeof one === 'function') as ReleaseProgress | undefined;
    const given = args.filter((one) => one === undefined || (one !== signal && one !== listener));
    // An omitted argument before a given one travels as `null`, so that the later one keeps its position.
    const sent = given.slice(0, given.findLastIndex((one) => one !== undefined) + 1).map((one) => one ?? null);

    const subject = seal === undefined ? {} : row.about(...sent);
    const needed = storedSecretsOf(subject);
    const stored = [...needed, ...storedSecretsOf({ secrets: subject.optionalSecrets ?? [] })];
    if (seal !== undefined && stored[0] !== undefined) {
      const secrets = caller.greeting()?.reads.includes('secrets.give')
        ? stubOf(caller, machine, 'secrets')
        : undefined;
      const why = await sendSecrets(secrets, seal, subject.target ?? stored[0].storedFor, stored);
      if (why !== null && needed.length > 0) return answerFor(row, why);
    }

    const onCopy = copyListener() ?? listener;
    const progress = (notes: Json): void => {
      for (const note of notesSchema.safeParse(notes).data ?? []) (note.step === COPY_STEP ? onCopy : listener)?.(note);
    };
    const deps = { progress, ...(signal && { signal }), ...(row.bulk && { bulk: row.bulk }) };
    const prefix = isAwaited() && caller.greeting()?.reads.includes(AWAITED) === true ? AWAITED : '';
    const call = { method: prefix + method, args: JSON.parse(JSON.stringify(sent)) };
    let reply = replySchema.safeParse(await caller.call(call, deps)).data;
    if (reply !== undefined && 'parts' in reply && port !== 'agent') reply = await fetchParts(reply);
    if (reply !== undefined && 'refusal' in reply) return answerFor(row, reply.refusal);

    const parsed = row.answer.safeParse(reply !== undefined && 'value' in reply ? reply.value : undefined);
    if (parsed.success && row.fits?.(parsed.data, sent) !== false) return parsed.data;
    const why = parsed.success ? 'it is about something else' : z.prettifyError(parsed.error).slice(0, 500);
    return answerFor(row, refusal('agent-answer-invalid', `The answer of ${machine} to ${method} is invalid: ${why}.`));
  }

  async function fetchParts({ id, parts }: { readonly id: string; readonly parts: number }) {
    const agent: CarriedPorts['agent'] = stubOf(caller, machine, 'agent');
    const chunks: Buffer[] = [];
    for (let index = 0; index < parts; index += 1) {
      const part = await agent.part(id, index);
      // The agent has restarted and lost the reply, so the call counts as unanswered.
      if (part === null) throw new MachineSilent(machine);
      chunks.push(Buffer.from(part, 'base64'));
    }
    return replySchema.safeParse(JSON.parse(Buffer.concat(chunks).toString())).data;
  }

  const stub: object = {};
  for (const [method, row] of CALLS) {
    if (row.port !== port) continue;
    const value = (...given: unknown[]) => callAgent(method, row, given);
    const get = () => (caller.greeting()?.reads.includes(method) === true ? value : undefined);
    // The property is configurable, so that a replica's proxy may wrap the method.
    const member = row.optional ? { get } : { value };
    Object.defineProperty(stub, row.name, { enumerable: true, configurable: true, ...member });
  }
  return stub as CarriedPorts[Port];
}

/** Converts a refusal into the method's return type. Throws if that type cannot express a refusal. */
function answerFor(row: CallRow, why: Refusal): unknown {
  // If the reply's schema accepts any JSON, a refusal would be mistaken for a value, so throw instead.
  const forms = row.answer.safeParse({}).success ? [] : [refused(why), unknown(`${why.reason} ${why.remedy}`)];
  const answer = forms.find((form) => row.answer.safeParse(form).success);
  if (answer === undefined) throw new AgentRefused(why);
  return answer;
}

/** Thrown by a method whose answer cannot hold a refusal. */
export class AgentRefused extends Error {
  readonly refusal: Refusal;

  constructor(why: Refusal) {
    super(`${why.reason} ${why.remedy}`);
    this.refusal = why;
  }
}
