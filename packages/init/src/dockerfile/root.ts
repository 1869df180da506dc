// Detects an image whose start command needs root, and explains to the operator what that requires.

import type { Described } from '../declared/described.ts';
import { SUPERVISOR_FILES } from '../declared/files.ts';
import { fileBehind } from '../declared/shell.ts';
import type { Facts } from '../facts.ts';
import { declaredFact, type Proposal } from '../model.ts';

const NEEDS_ROOT =
  /(?<![\w-])(gosu|su-exec|setpriv|runuser|su|chown|usermod|groupmod) (?!.*\|\| *(?:true|:))|^(\/init)\b/m;
/** A script that checks its user is assumed to skip the commands of `NEEDS_ROOT` when it is not root. */
const CHECKS_USER = /\bid -u\b|\$\{?E?UID\b|\bwhoami\b/;

/** The name of a command in the image's start that works only as root; `null` if none is known. */
export function needOfRoot(facts: Facts, { user = 'root' }: Described, start: string): string | null {
  if (!/^(?:root|0)(?::|$)/.test(user)) return null;
  const scripts = [start, ...start.split(' ').map((word) => fileBehind(facts, word)?.text ?? '')]
    .map((text) => text.replaceAll(/^[ \t]*#.*/gm, ''))
    .filter((text) => !CHECKS_USER.test(text));
  const [, command, supervisor] = NEEDS_ROOT.exec(scripts.join('\n')) ?? [];
  const switchesUser = facts.texts.some(({ path, text }) => SUPERVISOR_FILES.test(path) && /^user *=/m.test(text));
  return command ?? supervisor ?? (switchesUser && /supervisord/.test(scripts.join()) ? 'supervisord' : null);
}

/** What `init` reports about a start that needs root. It is a doubt unless the container engine is known to map ids. */
export function rootFindings(
  { engine }: Pick<Facts, 'engine'>,
  need: string | null,
  target: string,
): Pick<Proposal, 'guesses' | 'doubts'> {
  if (need === null) return { guesses: [], doubts: [] };
  const because = `its start runs ${need}`;
  if (engine?.mapsIds)
    return { guesses: [declaredFact('it starts as root, of its container only', because)], doubts: [] };
  const isKnown = engine?.mapsIds === false;
  const lack = isKnown ? 'this Docker maps no ids' : 'the engine may be unable to map ids';
  const remedy =
    `Under a root daemon, deploy it with idunn up ${target} --allow-root. ` +
    'As with docker run, its root is then the machine’s root.\n' +
    'With Podman or Docker’s userns-remap, it needs no such grant.';
  const what = `${because}, which needs root, and ${lack}`;
  return { guesses: [], doubts: [{ what, remedy, ...(isKnown && { isBlocking: true }) }] };
}
