import { basename, dirname } from 'node:path';
import { messageOf, type Outcome, ok } from '@idunn/kernel';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { Bind } from '../../supervisor/manager.ts';
import { type ViewMount, viewMounts } from './mounts.ts';
import { unavailable } from './namespace.ts';
import { makeMountPoints } from './scratch.ts';
import { prepareView, type ViewOptions, type ViewRequest } from './view.ts';

/**
 * The writable paths of a launch as bind mounts only, for a manager that creates the namespace. systemd cannot create
 * links there, so a rebuilt directory is created on disk with its links and mount points. Safe to repeat.
 */
export async function bindsFor(
  request: ViewRequest,
  runs: RunsAs | null,
  options: ViewOptions,
): Promise<Outcome<{ readonly binds?: readonly Bind[] }>> {
  const view = await prepareView(request, runs, options);
  if (!view.ok) return view;
  if (view.value === null) return ok({});
  try {
    const mounts = [...new Map(viewMounts(view.value).map((mount) => [mount.destination, mount])).values()];
    // systemd writes these paths unescaped into the unit's file, and a repository must not add a line to it (I11).
    const odd = mounts.find(({ kind, destination }) => kind !== 'link' && /\p{Cc}/u.test(destination));
    if (odd !== undefined) {
      const name = JSON.stringify(basename(odd.destination));
      const remedy = 'Rename that file, or use driver = "process" in the binding.';
      return unavailable(`systemd cannot mount ${name}: its name has a control character.`, { remedy });
    }
    const binds: Bind[] = [];
    for (const [index, mount] of mounts.entries()) {
      if (mount.kind === 'link') continue;
      const { destination } = mount;
      const entries = (): readonly ViewMount[] => mounts.filter((one) => dirname(one.destination) === destination);
      const source =
        mount.kind === 'empty'
          ? await makeMountPoints(options.roots, request.activation.activation, index, entries())
          : mount.source;
      binds.push({ source, destination, writable: mount.kind === 'directory' });
    }
    return ok({ binds });
  } catch (error) {
    return unavailable(`${messageOf(error)}.`, { remedy: 'Correct that, and run the command again.' });
  }
}
