import { join } from 'node:path';
import { digestJson, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { ProjectSurvey } from '@idunn/schemas';
import type { Binding } from '../binding/schema.ts';
import { PROJECT_STORE } from '../model/project.ts';
import type { SourceFacts } from '../model/source-facts.ts';
import type { ProjectOrder, ProjectOutline, ProjectPort } from '../ports/project-port.ts';
import type { BuildChoices, PlanOrder } from '../ports/release-port.ts';
import type { StageId, TreeListener } from '../ports/source-port.ts';
import type { Collector } from '../service/collect.ts';
import type { ReleaseServicePorts } from '../service/ports.ts';
import { withCredentials } from '../source/access.ts';
import { selectSource } from '../source/selection.ts';
import { stageId } from '../source/stage-paths.ts';
import { projectOrder } from './order.ts';
import { outlineIn } from './plan.ts';
import { usedAddresses, whyPortTaken } from './ports.ts';

/** The usual names of what Compose reads. Planning first stages only these, so that a large file costs it nothing. */
const MAY_BE_READ = /\.ya?ml$|(?:env|compose)[^/]*$/i;

type Read<T> = (port: ProjectPort, order: ProjectOrder, stage: StageId) => Promise<Outcome<T>>;

export const notTried = (target: string): Refusal =>
  refusal('compose-invalid', `${target} is a Compose project, and has no recipe that a trial could correct.`, {
    remedy: `Run idunn up ${target}. It tries each change on a copy first.`,
  });

/** Lets Compose read a commit. Call it in the target's queue. */
export function createProjectReader(ports: ReleaseServicePorts, collector: Collector) {
  const { projects, stages, source } = ports;

  /** A build's stage is named after its plan, which does not exist yet. So the tree gets a stage of its own. */
  async function inTree<T>(
    binding: Binding,
    facts: SourceFacts,
    signal: AbortSignal,
    read: Read<T>,
    listener?: TreeListener,
  ) {
    const { target, compose } = binding;
    if (compose === undefined) return refused(refusal('compose-invalid', `The binding of ${target} has no [compose].`));
    if (projects === undefined) return refused(refusal('compose-missing', 'This machine runs no Compose projects.'));
    const stage = stageId(target, digestJson({ read: facts.tree }));
    return collector.busy(stage, async (): Promise<Outcome<T>> => {
      try {
        await stages.begin(target, stage, new Set(await stages.list()));
        const staged = await source.stage(target, facts, stage, signal, listener);
        return staged.ok
          ? await read(projects, { ...projectOrder(binding, compose), tree: facts.tree }, stage)
          : staged;
      } finally {
        await stages.discard(stage);
      }
    });
  }

  async function keepsData(binding: Binding, outline: ProjectOutline): Promise<Outcome<ProjectOutline>> {
    const served = await ports.served(binding.target);
    const [before, root] = [served && outlineIn(served.plan), binding.state?.root];
    if (!served || !before || !root || !('state' in served.plan) || served.plan.state?.root !== root)
      return ok(outline);
    const left = (await projects?.abandoned({ root, release: served.release, outline: before }, outline)) ?? [];
    return left.length === 0 ? ok(outline) : refused(dropsData(binding.target, root, left));
  }

  async function hasFreePorts({ target, node }: Binding, outline: ProjectOutline): Promise<Outcome<ProjectOutline>> {
    const published = outline.contract.ports.filter(({ listen }) => !outline.freedPorts?.includes(listen.port));
    if (published.length === 0) return ok(outline);
    const nothing = { interpreters: [], programs: [], secrets: [], directories: [], mounts: [], users: [] };
    const { barred } = await ports.host.look({ target, ...nothing, listen: published.map(({ listen }) => listen) });
    const why = whyPortTaken(target, published, await usedAddresses(ports.fleet(), node, ports.served), barred);
    return why === null ? ok(outline) : refused(why);
  }

  return {
    async outline(binding: Binding, facts: SourceFacts, { newState }: BuildChoices, signal: AbortSignal) {
      const staging = (isNeeded: (path: string) => boolean): Promise<Outcome<ProjectOutline>> => {
        const [files, links]: [string[], string[]] = [[], []];
        return inTree(binding, facts, signal, (port, ...asked) => port.outline(...asked, signal, { files, links }), {
          takes: (path) => !isNeeded(path) && files.push(path) > 0,
          staged: () => {},
          omitted: (path) => void links.push(path),
        });
      };
      let read = await staging((path) => MAY_BE_READ.test(path));
      if (!read.ok && read.refusal.code === 'compose-invalid') read = await staging(() => true);
      if (read.ok) read = await hasFreePorts(binding, read.value);
      return read.ok && newState !== true ? keepsData(binding, read.value) : read;
    },

    async survey({ target, ref }: PlanOrder, signal: AbortSignal): Promise<Outcome<ProjectSurvey>> {
      const fleet = ports.fleet();
      const binding = fleet.bindings.get(target)?.binding;
      if (binding === undefined)
        return refused(refusal('target-unknown', `The fleet ${fleet.id} has no valid binding for ${target}.`));
      const isSigned = binding.source.selection === 'signed-authorization';
      const authorized = isSigned ? await ports.authorizations.current(binding) : ok(null);
      const request = authorized.ok ? selectSource(binding, ref, authorized.value) : authorized;
      const resolved = request.ok ? await source.resolve(request.value, signal) : request;
      if (!resolved.ok) return resolved;
      const facts = withCredentials(binding, resolved.value.facts);
      const read = await inTree(binding, facts, signal, (port, ...asked) => port.survey(...asked, signal));
      return read.ok ? ok({ schema: 'idunn.project-survey/v1', commit: facts.commit, ...read.value }) : read;
    },
  };
}

function dropsData(target: string, root: string, volumes: readonly string[]): Refusal {
  const directory = join(root, PROJECT_STORE.path);
  const reason = `This commit no longer mounts ${volumes.join(' and ')} of ${directory}, where ${target} has data.`;
  const remedy =
    `If that is a renaming, keep the old name in the compose file. To go on without that data, run ` +
    `idunn up ${target} --new-state. That keeps the other volumes, and deletes nothing.`;
  return refusal('compose-drops-data', reason, { remedy });
}
