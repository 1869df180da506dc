// Joins a fleet and dials its hub, which is the daemon's end of the agents' connections.

import { readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { type KeyFile, type Outcome, refusal, refused } from '@idunn/kernel';
import { type DialHub, dialHub, type Greeting, joinHub } from '@idunn/machine';
import { openKeyring } from '@idunn/system';
import { type AgentEnrolment, type AgentHome, readEnrolment, writeEnrolment } from './home.ts';

const CARDS_LIMIT = 32;
/**
 * Docker's network interfaces are left out of the greeting. They change at each boot, and could push the machine's own
 * interfaces past `CARDS_LIMIT`.
 */
const DOCKER_INTERFACE = /^(?:docker0|br-[0-9a-f]{12}|veth[0-9a-f]{7})$/;
/** A machine that has only joined runs nothing yet. Each later session reports the drivers' capabilities. */
const NOTHING_YET = {
  reads: [],
  capabilities: { provesAllProcessesGone: false, canGate: false, survivesReboot: true },
};

export function greetingOf(home: AgentHome, drivers: Pick<Greeting, 'reads' | 'capabilities'>): Greeting {
  const { version, system, clock } = home;
  const interfaces = Object.entries(networkInterfaces()).filter(([name]) => !DOCKER_INTERFACE.test(name));
  const addresses = interfaces.flatMap(([, all = []]) => all.map(({ mac }) => mac));
  // `cards` lists the MAC addresses of the network cards, without the all-zero address.
  const cards = [...new Set(addresses)].filter((mac) => /[^0:]/.test(mac)).toSorted();
  const facts = { version, platform: system.platform, system: system.describe(), bootId: clock.bootId };
  return { ...facts, cards: cards.slice(0, CARDS_LIMIT), ...drivers };
}

export async function dialerOf({ config }: AgentHome, url: string): Promise<DialHub> {
  const { ca_file: file } = config.read().granted.hub;
  return dialHub(url, file === undefined ? undefined : await readFile(file, 'utf8'));
}

export const urlOf = ({ config }: AgentHome, { url }: AgentEnrolment): string => config.read().granted.hub.url ?? url;

/** The first call creates the agent's directories and its key. */
export async function ownKey(home: AgentHome): Promise<Outcome<KeyFile>> {
  const prepared = await home.system.prepare(home.directories);
  return prepared.ok ? openKeyring(home.directories.state, home.clock).authority() : prepared;
}

/**
 * Writes the key to disk before sending it to the hub. The key is never replaced, because running programs were started
 * under it.
 */
export async function joinFleet(
  home: AgentHome,
  { url, code, again }: { readonly url: string; readonly code: string; readonly again: boolean },
): Promise<Outcome<AgentEnrolment>> {
  const key = await ownKey(home);
  if (!key.ok) return key;
  const enrolment = await readEnrolment(home);
  if (enrolment.ok && !again && enrolment.value.removed !== true && urlOf(home, enrolment.value) !== url) {
    const { machine, fleet } = enrolment.value;
    const reason = `This agent is ${machine} of the fleet ${fleet} at ${urlOf(home, enrolment.value)}.`;
    return refused(refusal('agent-already-joined', reason));
  }

  const greeting = greetingOf(home, NOTHING_YET);
  const joined = await joinHub({ ...home, dial: await dialerOf(home, url), code, key: key.value.signingKey, greeting });
  return joined.ok ? writeEnrolment(home, { schema: 'idunn.agent-enrolment/v1', url, ...joined.value }) : joined;
}
