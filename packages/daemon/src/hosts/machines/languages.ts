// Compares the language versions of two machines. A binding names a machine's own language by its path, and another
// machine may have another version there.

import type { ServiceNeeds } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { HostPort } from '@idunn/release';

/** The part of a version that must match: the major version, and for Python and Ruby the minor version too. */
const seriesOf = (path: string, version: string): string =>
  version.split('.', /(?:python|ruby)[\d.]*$/.test(path) ? 2 : 1).join('.');

/** Refuses to take a service to another series of its language. A version that is not known passes. */
export async function whyOtherLanguage(
  { target, programs }: Pick<ServiceNeeds, 'target' | 'programs'>,
  from: HostPort,
  to: { readonly name: string; readonly host: HostPort },
): Promise<Refusal | null> {
  const questions = { target, programs, interpreters: [], secrets: [], directories: [], mounts: [], users: [] };
  const [before, after] = await Promise.all([from.look(questions), to.host.look(questions)]);
  for (const path of programs) {
    const [old, next] = [before.versions?.[path], after.versions?.[path]];
    if (old === undefined || next === undefined || seriesOf(path, old) === seriesOf(path, next)) continue;
    const remedy =
      `Install version ${seriesOf(path, old)} on ${to.name}. ` +
      'Or let Idunn install the language on every machine: docs/guides/builds.md#languages.';
    return refusal('host-program-missing', `${target} uses ${path} ${old}, and ${to.name} has ${next}.`, { remedy });
  }
  return null;
}
