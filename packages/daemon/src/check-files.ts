// Checks a recipe and a binding as a daemon would, for a fleet that may have no daemon yet. Reads one JSON document on
// standard input, prints one on standard output, and changes nothing.

import { homedir } from 'node:os';
import { text } from 'node:stream/consumers';
import {
  type DirectoryOwner,
  dockerConfigOf,
  type Fleet,
  faultJson,
  faultsOf,
  parseFleet,
  resolveDirectories,
} from '@idunn/config';
import { draftFacts } from '@idunn/host';
import { systemClock, systemTimers } from '@idunn/kernel';
import { checkDraft, type DraftAnswer, readFleet } from '@idunn/release';
import { z } from 'zod';
import { machineAccess, readImage } from './deploy/registry/images.ts';
import { MACHINE } from './hosts/machine.ts';

const draft = z.strictObject({ file: z.string(), text: z.string() });
const request = z.looseObject({
  /** The fleet's directory, and the text of its fleet.toml if that file is not written yet. */
  fleet: z.strictObject({ directory: z.string(), text: z.string().nullable() }),
});
const drafts = z.object({ recipe: draft, binding: draft });
/** In place of drafts: an image to look up, for a binding that is yet to be written. */
const lookUp = z.object({ image: z.string() });
/** In place of a fleet and drafts: the files of a project that Compose is to read. */
const project = z.object({
  name: z.string(),
  files: z.array(z.string()),
  texts: z.array(z.object({ path: z.string(), text: z.string() })),
});

const account: DirectoryOwner = { root: process.geteuid?.() === 0, home: homedir(), environment: process.env };

/** A placeholder, because a missing `[acme]` is not an error in the drafts and must not hide their other findings. */
const ANY_AUTHORITY = { directory: '', contact: null, caFile: null };

async function check(): Promise<object> {
  const input = z.looseObject({}).parse(JSON.parse(await text(process.stdin)));
  if ('project' in input) {
    const { readProjectTexts } = await import('@idunn/drivers/compose');
    const machine = { configFile: dockerConfigOf(account), path: account.environment['PATH'] ?? '' };
    return readProjectTexts(project.parse(input['project']), machine);
  }
  const { fleet, ...asked } = request.parse(input);
  const around = fleet.text === null ? await written(fleet.directory) : drafted(fleet.directory, fleet.text);
  if ('image' in asked) {
    const access = { ...machineAccess('id' in around ? around : {}, account), signal: new AbortController().signal };
    return readImage(lookUp.parse(asked).image, access, systemTimers);
  }
  if (!('id' in around)) return around;
  const host = draftFacts(account.environment, systemClock());
  const checked = await checkDraft({ acme: ANY_AUTHORITY, ...around }, MACHINE, drafts.parse(asked), host);
  return { ...checked, lacksAuthority: around.acme === undefined };
}

async function written(directory: string): Promise<Fleet | DraftAnswer> {
  const { fleet, faults } = await readFleet(directory, account);
  return fleet ?? { faults: faults.map(faultJson), start: null };
}

function drafted(root: string, toml: string): Fleet | DraftAnswer {
  const parsed = parseFleet(toml, 'fleet.toml');
  if (!parsed.ok) return { faults: faultsOf(parsed.refusal), start: null };
  const { fleet } = parsed.value;
  const directories = resolveDirectories(root, fleet, account);
  const { id, ports, daemon, source } = fleet;
  return {
    id,
    root,
    directories,
    ports,
    daemon: { queueDepth: daemon.queue_depth },
    notify: [],
    source: { reader: source.reader ?? null, originOwners: source.origin_owners },
    profiles: {},
    bindings: new Map(),
  };
}

process.stdout.write(`${JSON.stringify(await check())}\n`);
