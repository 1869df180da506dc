// The calls that only Compose projects have. Their deployments use the same calls as other services.
import { digestSchema as digest } from '@idunn/authority';
import type { ProjectOutline } from '@idunn/config';
import type { Host } from '@idunn/host';
import type { Outcome } from '@idunn/kernel';
import type { CommitReader, ProjectOrder } from '@idunn/release';
import { databaseList, declaredRoute, projectStatus, projectSurvey, unreadSetting } from '@idunn/schemas';
import { plan as shownPlan } from '@idunn/schemas/plan';
import { compose, projectFiles, projectState, publishedPort } from '@idunn/schemas/project';
import { z } from 'zod';
import {
  byName,
  count,
  done,
  driverTrial,
  droppedData,
  launch,
  list,
  name,
  nothing,
  object,
  outcome,
  sourceFacts,
  state,
  text,
  typed,
} from './common-shapes.ts';
import { type CallRows, type CallSubject, ofTarget } from './row.ts';

export interface AgentProjects extends CommitReader {
  readonly tryEngine: NonNullable<Host['tryProjects']>;
  /** Where a new project would keep its data. Refused unless the machine may and can run it. Changes nothing. */
  proposeRoot(target: string): Promise<Outcome<string>>;
  /** Creates the data root. Call it only for a new project: later, a missing root may be an unmounted disk (F20). */
  createRoot(target: string, root: string): Promise<Outcome<'created'>>;
  /** Deletes the commits and secrets that were sent for a project which the operator then gave up. */
  forgetDraft(target: string): Promise<void>;
}

/** Requires a schema for every field, even an optional one. The agent would refuse a field that has no schema. */
type ShapeOf<Value> = Record<keyof Value, z.ZodType>;

const order = typed<ProjectOrder>(
  object({
    ...projectFiles.shape,
    target: name,
    package: object({ repository: text, digest }).exactOptional(),
    website: compose.shape.website,
    routeAddresses: list(publishedPort.shape.listen),
    grants: list(text),
    environment: byName(text),
    secrets: shownPlan.shape.launch.shape.secrets,
    storage: object({
      root: text,
      backupRoot: text.exactOptional(),
      excluded: list(text),
      included: list(text),
    }).exactOptional(),
    takeOver: text.exactOptional(),
    isPreview: z.literal(true).exactOptional(),
    mayBeFork: z.literal(true).exactOptional(),
    boundLimits: compose.shape.unenforcedLimits,
    isStaging: z.literal(true).exactOptional(),
    noWayOut: z.literal(true).exactOptional(),
    closesOtherPorts: z.literal(true).exactOptional(),
    publicImages: z.literal(true).exactOptional(),
    generated: list(text),
    websites: compose.shape.websites,
    scale: object({ counts: byName(count), main: count, sharedWriters: z.boolean() }).exactOptional(),
    protectedWebsites: list(text).exactOptional(),
    jobServices: compose.shape.jobServices,
  } satisfies ShapeOf<ProjectOrder>),
);

const questions = list(object({ consent: text, danger: text }));

const outline = typed<ProjectOutline>(
  object({
    contract: compose,
    state: projectState,
    apart: list(object({ consent: text, danger: text })).exactOptional(),
    covers: byName(list(text)),
    unsaved: questions.exactOptional(),
    outsideTools: questions.exactOptional(),
    graceMs: z.number(),
    freedPorts: list(count).exactOptional(),
    commonNames: projectSurvey.shape.commonNames,
    declared: list(declaredRoute).exactOptional(),
    unread: list(unreadSetting).exactOptional(),
    warnings: list(text),
  } satisfies ShapeOf<ProjectOutline>),
);

const reading = {
  args: z.tuple([order, sourceFacts]),
  about: ({ target, secrets, takeOver }: ProjectOrder): CallSubject => ({ target, secrets, takeOver }),
  long: 'own',
} as const;

export const projects: CallRows<AgentProjects> = {
  tryEngine: { args: z.tuple([]), answer: driverTrial, about: () => ({}) },
  proposeRoot: { args: z.tuple([name]), answer: outcome(text), about: ofTarget },
  createRoot: {
    args: z.tuple([name, text]),
    answer: done('created'),
    about: (target, root) => ({ target, paths: [root] }),
  },
  forgetDraft: { args: z.tuple([name]), answer: nothing, about: ofTarget },
  outline: { ...reading, answer: outcome(outline) },
  survey: { ...reading, answer: outcome(projectSurvey.omit({ schema: true, commit: true })) },
  abandoned: {
    args: z.tuple([name, object({ root: text, release: digest, outline }), outline]),
    answer: outcome(list(text)),
    about: (target, { root }) => ({ target, paths: [root] }),
  },
};

const database = databaseList.shape.databases.element;
const served = object({ launch, state: state.nullable() });

export const containers: CallRows<NonNullable<Host['containers']>> = {
  status: {
    args: z.tuple([
      name,
      object({
        plan: served.nullable(),
        isSettled: z.boolean(),
        admittedMs: z.number(),
        withImages: z.boolean().optional(),
      }),
    ]),
    answer: projectStatus,
    about: (target, { plan }) => ({ target, state: plan?.state ?? null }),
  },
  usage: {
    args: z.tuple([name]),
    answer: z.array(object({ pid: count, cpuMs: z.number(), memoryBytes: count })),
    about: ofTarget,
  },
  newerImages: { args: z.tuple([name, digest]), answer: outcome(byName(text)), about: ofTarget, long: 'shared' },
  stopRestarted: {
    args: z.tuple([name, text]),
    answer: outcome(list(text)),
    about: (target, takeOver) => ({ target, takeOver }),
  },
  probe: {
    args: z.tuple([name, list(object({ service: text, port: count, url: text.exactOptional() }))]),
    answer: outcome(z.array(z.enum(['http', 'loop', 'other', 'closed']))),
    about: ofTarget,
    long: 'own',
  },
  database: {
    args: z.tuple([name, object({ service: text, kind: database.shape.kind })]),
    answer: outcome(
      database
        .pick({ version: true, bytes: true, port: true, user: true, database: true })
        .extend({ password: text.nullable() })
        .nullable(),
    ),
    about: ofTarget,
    long: 'own',
  },
  ownData: { args: z.tuple([name]), answer: outcome(list(droppedData)), about: ofTarget, long: 'own' },
  tidyKept: {
    args: z.tuple([name, z.union([list(text), z.literal('all')])]),
    answer: outcome(
      list(
        object({
          service: text,
          paths: list(text),
          savedIn: text,
          isPartial: z.boolean(),
          image: z.exactOptional(text),
          layer: z.exactOptional(text),
        }),
      ),
    ),
    about: ofTarget,
    long: 'own',
  },
  saveEdits: { args: z.tuple([name]), answer: outcome(list(text)), about: ofTarget, long: 'own' },
  writes: {
    args: z.tuple([name]),
    answer: z.array(object({ service: text, places: list(text), savedIn: text.nullable() })),
    about: ofTarget,
  },
};
