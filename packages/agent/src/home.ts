// Defines the context that all agent commands share, and stores which fleet the agent has joined.

import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Directories } from '@idunn/config';
import type { HostSystem, SystemEnvironment } from '@idunn/host';
import {
  type Clock,
  decodeJson,
  type Ids,
  type Outcome,
  ok,
  readPlainFile,
  refusal,
  refused,
  replaceFile,
  type Timers,
} from '@idunn/kernel';
import { z } from 'zod';
import { type AgentConfig, openConfig } from './config.ts';

/** The dependencies that the entry point injects. */
export interface AgentEdges {
  readonly version: string;
  /** How the machine's owner runs this agent, for messages. */
  readonly command?: string;
  readonly system: HostSystem;
  readonly environment: SystemEnvironment;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
}

/** The context shared by all agent commands. */
export interface AgentHome extends AgentEdges {
  readonly config: AgentConfig;
  /** The directory that agent.toml named at startup. */
  readonly directory: string;
  readonly directories: Directories;
}

/** Reads agent.toml and derives the agent's directories from it. Creates nothing on disk. */
export function openHome(file: string, edges: AgentEdges): Outcome<AgentHome> {
  const config = openConfig(file);
  if (!config.ok) return config;
  const { directory = join(homedir(), '.idunn-agent') } = config.value.read().granted;
  const directories = {
    state: join(directory, 'agent'),
    runtime: join(directory, 'run'),
    releases: join(directory, 'releases'),
    logs: join(directory, 'logs'),
    cache: join(directory, 'cache'),
  };
  return ok({ ...edges, config: config.value, directory, directories });
}

const enrolmentSchema = z.strictObject({
  schema: z.literal('idunn.agent-enrolment/v1'),
  url: z.string(),
  fleet: z.string(),
  machine: z.string(),
  hubKey: z.string(),
  /** Set once the hub has reported that the machine was removed. */
  removed: z.literal(true).optional(),
});
export type AgentEnrolment = z.infer<typeof enrolmentSchema>;

const ENROLMENT_LIMIT_BYTES = 16_384;
const enrolmentFile = ({ directories }: AgentHome): string => join(directories.state, 'enrolment.json');

export async function readEnrolment(home: AgentHome): Promise<Outcome<AgentEnrolment>> {
  const file = enrolmentFile(home);
  const bytes = await readPlainFile(file, { limitBytes: ENROLMENT_LIMIT_BYTES });
  if (bytes === null)
    return refused(refusal('agent-not-joined', `The agent of ${home.directory} has joined no fleet.`));
  const json = decodeJson(bytes);
  const parsed = enrolmentSchema.safeParse('value' in json ? json.value : null);
  return parsed.success ? ok(parsed.data) : refused(refusal('agent-not-joined', `${file} is damaged.`));
}

export async function writeEnrolment(home: AgentHome, enrolment: AgentEnrolment): Promise<Outcome<AgentEnrolment>> {
  const written = await replaceFile(enrolmentFile(home), `${JSON.stringify(enrolment)}\n`);
  return written.kind === 'failed' ? refused(refusal('files-unusable', written.because)) : ok(enrolment);
}

/**
 * The agent's name on its system. Fleet ids contain no dot, so an agent never shares a unit or control group with a
 * daemon on the same system.
 */
export const nameOf = ({ fleet, machine }: AgentEnrolment): string => `${fleet}.${machine}`;
