import { type Binding, PUSHED_ORIGIN } from '@idunn/config';
import type { GitSource } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { PushParts } from '../access/api/push-routes.ts';
import { projectStage } from '../apps/project-binding/stage.ts';
import type { DaemonContext } from '../core/context.ts';
import { admitBindings } from '../core/fleet/admit-bindings.ts';
import { sourceStatus } from '../core/fleet/apps.ts';

const DEFAULT_MAX_BYTES = 1_024 ** 3;

/** Pushed commits, for the targets whose bindings allow them now. */
export function pushParts(context: DaemonContext, git: GitSource): PushParts {
  async function sourceOf(target: string): Promise<Outcome<Binding['source']>> {
    const reading = await admitBindings(context, target);
    if (!reading.ok) return reading;
    const source = reading.value.fleet.bindings.get(target)?.binding.source;
    if (source?.push === true) return ok(source);
    return refused(refusal('push-not-admitted', `The binding of ${target} does not allow commits to be pushed.`));
  }

  return {
    async known(target, signal) {
      const source = await sourceOf(target);
      if (!source.ok) return source;
      const commits = await git.pushed(target, signal);
      if (!commits.ok) return commits;
      const hasOrigin = source.value.origin !== PUSHED_ORIGIN;
      return ok({
        commits: commits.value,
        hasOrigin,
        project: projectStage(context.fleet.last.fleet.bindings.get(target)),
        ...sourceStatus(context.fleet.last.fleet, target),
      });
    },
    async take(push, pack, signal) {
      const source = await sourceOf(push.target);
      if (!source.ok) return source;
      const { minimum_revision: minimumRevision, push_max_bytes: limitBytes = DEFAULT_MAX_BYTES } = source.value;
      if (minimumRevision.length !== push.commit.length) {
        const reason = `${push.commit} is in another object format than the minimum revision ${minimumRevision}.`;
        return refused(refusal('minimum-revision-unproven', reason));
      }
      try {
        return await git.push({ ...push, minimumRevision, limitBytes }, pack, signal);
      } catch (error) {
        // Report a failed disk write as a refusal (F28).
        if (!(error instanceof Error && 'syscall' in error)) throw error;
        const reason = `Keeping the pushed commit failed: ${error.message}.`;
        const remedy = 'Check the free space and the permissions of the state and cache directories, then push again.';
        return refused(refusal('release-write-failed', reason, { remedy }));
      }
    },
  };
}
