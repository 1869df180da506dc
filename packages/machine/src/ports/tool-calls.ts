// The calls for the languages and servers that Idunn installs.
import { digestSchema as digest } from '@idunn/authority';
import type { LocalHost } from '@idunn/host';
import { NETWORK_VARIABLES, type Outcome, TOOL_NAMES } from '@idunn/kernel';
import type { ProvidedTools, ReleaseProgress, ToolOrder } from '@idunn/release';
import { z } from 'zod';
import { byName, evidence, list, name, nothing, object, outcome, plan, text } from './common-shapes.ts';
import type { CallRows } from './row.ts';

export interface AgentTools {
  /** Provides the requested tools. It reports progress only if it has to install something. */
  provide(
    order: Omit<ToolOrder, 'progress' | 'onInstall'>,
    signal: AbortSignal,
    progress: ReleaseProgress,
  ): Promise<Outcome<ProvidedTools>>;
}

export interface AgentServers extends Required<Pick<LocalHost, 'redisWrites'>> {
  /** Copies a snapshot of the server `target` beside a backup of its app. `null` leaves nothing there. */
  placeSnapshot(target: string, snapshot: string | null, place: string): Promise<void>;
}

const toolName = z.enum(TOOL_NAMES);
/** The installer appends this path to its mirror's address, so it must be a plain relative path. */
const file = text.refine((path) => /^[\w@][\w@./+!~=-]*$/.test(path) && !path.split('/').includes('..'));
const packages = list(object({ file, hash: text }));
const tool = object({ name: toolName, asked: text, version: name, digest, directory: text, packages });

export const tools: CallRows<AgentTools> = {
  provide: {
    args: z.tuple([
      object({
        target: name,
        asked: list(z.tuple([toolName, text]).readonly()),
        known: list(tool),
        pins: z.enum(['kept', 'exact', 'newest']),
        // These variables become the installer's environment, so only known network variables are accepted.
        network: byName(text).refine((all) => Object.keys(all).every((one) => NETWORK_VARIABLES.includes(one))),
      }),
    ]),
    answer: outcome(object({ tools: list(tool), hasCompiler: z.boolean() })),
    about: ({ target }) => ({ target }),
    long: 'shared',
  },
};

export const servers: CallRows<AgentServers> = {
  redisWrites: {
    args: z.tuple([plan]),
    answer: evidence(
      object({
        refusal: z.enum(['OOM', 'MISCONF', 'READONLY', 'NOREPLICAS']).nullable(),
        refusedForMemory: z.number(),
        usedBytes: z.number(),
        limitBytes: z.number(),
      }),
    ),
    about: ({ target, launch }) => ({ target, secrets: launch.secrets }),
  },
  placeSnapshot: {
    args: z.tuple([name, text.nullable(), text]),
    answer: nothing,
    about: (target, snapshot, place) => ({ target, backups: [snapshot ?? undefined, place] }),
  },
};
