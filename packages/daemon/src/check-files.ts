// Checks a recipe and a binding as a daemon would, for a fleet that may have no daemon yet. Reads one JSON document on
// standard input, prints one on standard output, and changes nothing.

import { homedir } from 'node:os';
import { text } from 'node:stream/consumers';
import { draftFacts } from '@idunn/host';
import { type Outcome, ok, refusal, refused, systemClock, systemTimers } from '@idunn/kernel';
import {
  checkDraft,
  type DirectoryOwner,
  type DraftAnswer,
  dockerConfigOf,
  type Fleet,
  faultsOf,
  IMAGE_FORM,
  type ImageFacts,
  imageFactsOf,
  parseFleet,
  parseImageName,
  type RegistrySettings,
  readFleet,
  resolveDirectories,
} from '@idunn/release';
import { z } from 'zod';
import { MACHINE } from './machine.ts';
import { openImages } from './registry/images.ts';

const draft = z.strictObject({ file: z.string(), text: z.string() });
const request = z.looseObject({
  /** The fleet's directory, and the text of its fleet.toml if that file is not written yet. */
  fleet: z.strictObject({ directory: z.string(), text: z.string().nullable() }),
});
const drafts = z.object({ recipe: draft, binding: draft });
/** In place of drafts: an image to look up, for a binding that is yet to be written. */
const lookUp = z.object({ image: z.string() });

const account: DirectoryOwner = { root: process.geteuid?.() === 0, home: homedir(), environment: process.env };

/** A placeholder, because a missing `[acme]` is not an error in the drafts and must not hide their other findings. */
const ANY_AUTHORITY = { directory: '', contact: null, caFile: null };

async function check(): Promise<object> {
  const { fleet, ...asked } = request.parse(JSON.parse(await text(process.stdin)));
  const around = fleet.text === null ? await written(fleet.directory) : drafted(fleet.directory, fleet.text);
  if ('image' in asked) return readImage(lookUp.parse(asked).image, ('id' in around && around.registry) || {});
  if (!('id' in around)) return around;
  const host = draftFacts(account.environment, systemClock());
  const checked = await checkDraft({ acme: ANY_AUTHORITY, ...around }, MACHINE, drafts.parse(asked), host);
  return { ...checked, lacksAuthority: around.acme === undefined };
}

async function readImage(image: string, settings: RegistrySettings): Promise<Outcome<ImageFacts>> {
  const name = parseImageName(image);
  if (name === null)
    return refused(refusal('image-unusable', `${image} is no name of an image.`, { remedy: `Name ${IMAGE_FORM}.` }));
  const { repository, tag, digest } = name;
  const access = { repository, settings, dockerConfig: dockerConfigOf(account), signal: new AbortController().signal };
  const images = await openImages(access, systemTimers);
  const found = digest === null ? await images.digestOf(tag ?? '') : ok(digest);
  const config = found.ok ? await images.configOf(found.value) : found;
  return config.ok ? ok(imageFactsOf(config.value)) : config;
}

async function written(directory: string): Promise<Fleet | DraftAnswer> {
  const { fleet, faults } = await readFleet(directory, account);
  return fleet ?? { faults, start: null };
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
