import { isAbsolute } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { accessShape, origin } from '../binding/access.ts';
import { isFault, parseDocument } from '../document/document.ts';
import { refusedFaults } from '../document/fault.ts';
import { machinePath, program, target } from '../document/fields.ts';
import { parseSections } from '../document/sections.ts';
import { checkersTable } from './checkers.ts';
import { containersTable } from './containers.ts';
import { haproxyTable } from './haproxy.ts';
import { nginxTable } from './nginx.ts';
import { nomadTable } from './nomad.ts';
import { registryTable } from './registry.ts';

const LIST_LIMIT = 1_024;
const list = <Item extends z.ZodType>(item: Item) => z.array(item).max(LIST_LIMIT).default([]);

const { host_keys: hostKeys, token_user: tokenUser } = accessShape;
/** The agent reads the file on its own machine. */
const ownPath = machinePath.refine(isAbsolute, 'an absolute path of this machine');
const caFile = ownPath.optional();

/** In TOML, a line added at the end of a file belongs to the last table, which would otherwise accept any name. */
const label = program.refine(
  (name) => !/^(?:targets|powers|directory|places|replaces)$/.test(name),
  'a field of the top level, which belongs above the first [table]',
);

/** What an agent does only when `powers` names it. */
export const AGENT_POWERS = [
  'systemd',
  'containers',
  'compose',
  'nomad',
  'compile',
  'contracts',
  'keys',
  'exec',
  'uploads',
  'export',
  'route',
  'acme',
  'firewall',
  'static',
  'haproxy',
  'nginx',
  'backups',
  'offsite',
  'restore',
  'migrations',
  'secrets',
  'tools',
] as const;
export type AgentPower = (typeof AGENT_POWERS)[number];

export const agentShape = {
  schema: z.literal('idunn.agent/v1'),
  targets: list(target),
  powers: list(z.enum(AGENT_POWERS)),
  directory: ownPath.optional(),
  places: list(ownPath),
  replaces: list(z.string().regex(/^[^\p{Cc}*?[-][^\p{Cc}*?[]{0,254}$/u, 'the name of one unit or scheduled task')),
  programs: z.record(label, ownPath).default({}),
  grants: z.record(target, z.array(z.string().min(1).max(1_024)).max(LIST_LIMIT)).default({}),
  hub: z
    .strictObject({ url: z.url({ protocol: /^wss?$/, error: 'ws://… or wss://…' }).optional(), ca_file: caFile })
    .default({}),
  origins: z
    .record(
      origin,
      z.strictObject({
        /** An https origin's token, or an ssh origin's deploy key. */
        credential_file: ownPath.optional(),
        token_user: tokenUser,
        host_keys: hostKeys,
        ca_file: caFile,
      }),
    )
    .default({}),
  haproxy: haproxyTable.optional(),
  nginx: nginxTable.optional(),
  containers: containersTable.optional(),
  nomad: nomadTable.optional(),
  checker: checkersTable.optional(),
  registry: registryTable
    .omit({ plain_media_types: true })
    .extend({ auth_file: ownPath.optional(), ca_file: caFile })
    .default({}),
} as const;

/** agent.toml: what the owner of a remote machine grants. */
export type AgentFile = z.infer<z.ZodObject<typeof agentShape>>;

/** Parses agent.toml. A refusal lists all faults. `file` is the name that the faults show. */
export function parseAgentFile(source: string | Uint8Array, file: string): Outcome<AgentFile> {
  const document = parseDocument(source, file);
  if (isFault(document)) return refusedFaults([document]);
  const { sections, faults } = parseSections(agentShape, document);
  return faults.length > 0 ? refusedFaults(faults) : ok(sections as AgentFile);
}
