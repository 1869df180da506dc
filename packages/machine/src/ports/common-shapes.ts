import {
  digestSchema as digest,
  handleSchema,
  inspectionOrdersSchema,
  inspectionSchema,
  refusalSchema,
} from '@idunn/authority';
import type {
  HealthContract,
  LaunchContract,
  Plan,
  RehearsalContract,
  RouteContract,
  StateContract,
  StaticPlan,
} from '@idunn/config';
import { activationSchema } from '@idunn/readiness';
import { plan as shownPlan, staticPlan as shownStaticPlan } from '@idunn/schemas/plan';
import { z } from 'zod';

// The shapes of arguments and answers that several calls share.

/** Unknown fields are stripped from replies. In arguments, `readStrictly` refuses them. */
export const object = z.object;
export const text = z.string();
export const count = z.int().nonnegative();
/** A name without slashes or a leading dot, because drivers use these names in file names. */
export const name = z.string().regex(/^[^./\\\0][^/\\\0]{0,511}$/);
export const list = <T extends z.ZodType>(item: T) => z.array(item).readonly();
export const byName = <T extends z.ZodType>(value: T) => z.record(text, value);
export const typed = <T>(schema: z.ZodType) => schema as z.ZodType<T>;
export const nothing = z.null().transform(() => undefined);

export const outcome = <T extends z.ZodType>(value: T) =>
  z.union([object({ ok: z.literal(true), value }), object({ ok: z.literal(false), refusal: refusalSchema })]);
export const done = <const Word extends string>(word: Word) => outcome(z.literal(word));
export const notKnown = object({ kind: z.literal('unknown'), because: text });
export const evidence = <T extends z.ZodType>(value: T) =>
  z.union([object({ kind: z.literal('seen'), value }), object({ kind: z.literal('absent') }), notKnown]);

// Reuses the API's schema of a plan. That schema has every field, but looser types, hence the cast.
export const plan = typed<Plan>(shownPlan.omit({ policy: true, stateChange: true, difference: true }));
export const staticPlan = typed<StaticPlan>(shownStaticPlan.omit({ policy: true, difference: true })).refine(
  // The agent appends both names to its own directories, so they must not lead elsewhere.
  ({ site }) =>
    [site.artifact, site.carry?.destination ?? site.artifact].every((fileName) => name.safeParse(fileName).success),
  'the artifact and the carried file of a site are single names',
);
export const anyPlan = z.union([plan, staticPlan]);
export const sourceFacts = typed<Plan['source']>(shownPlan.shape.source);
export const launch = typed<LaunchContract>(shownPlan.shape.launch);
export const state = typed<StateContract>(shownPlan.shape.state.unwrap());
export const health = typed<HealthContract>(shownPlan.shape.health);
export const rehearsal = typed<RehearsalContract>(shownPlan.shape.rehearsal.unwrap());
export const routeContract = typed<RouteContract>(shownPlan.shape.route.unwrap());

export const handle = handleSchema.refine(({ activation }) => name.safeParse(activation).success);
export const program = { target: name, activation: activationSchema, release: digest, launch, state: state.nullable() };
/** The fields by which a rehearsal is also an inspection. Only an agent that has `migration.inspect` reads them. */
export const inspectionAsked = {
  replay: inspectionOrdersSchema.extend({ hidden: list(text), rehearsalMs: count.exactOptional() }).exactOptional(),
};
export const inspectionAnswered = {
  inspection: inspectionSchema.exactOptional(),
  inspectionMs: z.number().exactOptional(),
  isPartial: z.literal(true).exactOptional(),
};
export const questions = list(object({ consent: text, danger: text })).exactOptional();
export const exit = object({ code: z.int().nullable(), signal: text.nullable() }).nullable();

/** Parses a value, or returns where it violates the schema. An unknown field is a violation. */
export function readStrictly<T>(schema: z.ZodType<T>, sent: unknown): { value: T } | { fault: string } {
  const parsed = schema.safeParse(sent);
  if (!parsed.success) return { fault: z.prettifyError(parsed.error).replaceAll(/\s+/g, ' ').slice(0, 500) };
  const dropped = droppedField(sent, parsed.data);
  return dropped === null ? { value: parsed.data } : { fault: `the field ${dropped} is unknown` };
}

/** Returns the path of the first field that parsing stripped from `sent`, or `null` if it stripped none. */
function droppedField(sent: unknown, parsed: unknown): string | null {
  if (typeof sent !== 'object' || sent === null) return null;
  for (const [key, value] of Object.entries(sent)) {
    if (!Object.hasOwn(Object(parsed), key)) return key;
    const inner = droppedField(value, Reflect.get(Object(parsed), key));
    if (inner !== null) return Array.isArray(sent) ? inner : `${key}.${inner}`;
  }
  return null;
}

export const driverTrial = z.union([
  object({ kind: z.literal('usable'), version: text, proves: text, limit: text.exactOptional() }),
  object({ kind: z.enum(['missing', 'unusable']), because: text, remedy: text }),
]);

const verdict = z.enum(['good', 'note', 'bad', 'unknown']);
export const hostCheck = object({ check: text, verdict, detail: text, remedy: text.nullable() });

export const droppedData = object({
  service: text,
  path: text,
  advice: text,
  unknownBecause: text.exactOptional(),
  isDown: z.literal(true).exactOptional(),
});
