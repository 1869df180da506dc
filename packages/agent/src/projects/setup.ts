// What an agent adds to the host's Compose projects.
import { join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import type { PortableHost } from '@idunn/host';
import { type Outcome, ok, ownUser, refusal, refused } from '@idunn/kernel';
import { libc } from '@idunn/kernel/ownership';
import type { AgentPorts } from '@idunn/machine';
import type { DriverTrial } from '@idunn/system';
import type { AgentHome } from '../home.ts';
import { setupPort } from '../setup.ts';

type Unusable = Exclude<DriverTrial, { readonly kind: 'usable' }>;

/** Why this agent cannot run Compose projects even with a working Docker. `null` if it can. */
function whyUnfit(machine: string): Unusable | null {
  if (ownUser().uid !== 0) {
    const remedy = `On ${machine}, join and install the agent as root.`;
    return { kind: 'unusable', because: 'its agent does not run as root.', remedy };
  }
  if (libc() !== null) return null;
  const because = `its agent runs on Node ${process.versions.node}, which cannot copy volumes exactly.`;
  return { kind: 'unusable', because, remedy: `On ${machine}, start the agent with Node 26 or newer.` };
}

export function projectPorts(
  home: AgentHome,
  machine: string,
  { release: { commitReader }, containers, tryProjects }: PortableHost,
  forget: (target: string) => Promise<unknown>,
): Required<Pick<AgentPorts, 'projects' | 'containers'>> {
  const { directory, config } = home;

  /**
   * Checks Docker. The host's remedies are replaced, because they assume `idunn setup` and fleet.toml, which only a
   * daemon's machine has.
   */
  async function tryEngine(): Promise<DriverTrial> {
    const unfit = whyUnfit(machine);
    if (unfit !== null) return unfit;
    const trial = await tryProjects();
    const install = `On ${machine}, install and start Docker with its Compose and buildx plugins.`;
    if (trial.kind === 'usable') return { ...trial, ...(trial.limit && { limit: `buildx is missing. ${install}` }) };
    return { ...trial, remedy: `${install} Another socket goes under [containers] in ${config.file}.` };
  }

  const cannotRun = (target: string, { because, remedy }: Unusable): Outcome<never> =>
    refused(refusal('driver-unavailable', `${target} cannot run on ${machine}: ${because}`, { remedy }));

  return {
    projects: {
      ...commitReader,
      tryEngine,
      async outline(order, ...rest) {
        const unfit = whyUnfit(machine);
        return unfit === null ? commitReader.outline(order, ...rest) : cannotRun(order.target, unfit);
      },
      async proposeRoot(target) {
        const trial = await tryEngine();
        return trial.kind === 'usable' ? ok(join(directory, 'data', target)) : cannotRun(target, trial);
      },
      async forgetDraft(target) {
        // A project that exists here is kept, because a daemon with records from a backup may not know of it.
        if (!containers.has(target)) await forget(target);
      },
      createRoot: (target, root) => setupPort(home, machine).createRoot(target, root, [join(root, PROJECT_STORE.path)]),
    },
    containers: {
      ...containers,
      // These calls need no power, so they are passed to Docker only for a project that was granted at some time.
      status: async (target, request) =>
        containers.has(target) ? containers.status(target, request) : { containers: [], unprotected: [] },
      usage: async (target) => (containers.has(target) ? containers.usage(target) : []),
      writes: async (target) => (containers.has(target) ? containers.writes(target) : []),
    },
  };
}
