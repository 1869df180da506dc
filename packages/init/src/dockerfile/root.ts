import type { Described } from '../declared/described.ts';
import { SUPERVISOR_FILES } from '../declared/files.ts';
import { fileBehind } from '../declared/shell.ts';
import type { Facts } from '../facts.ts';

const OF_ROOT =
  /(?<![\w-])(gosu|su-exec|setpriv|runuser|su|chown|usermod|groupmod) (?!.*\|\| *(?:true|:))|^(\/init)\b/m;
/** Such a script does without those commands when it is not root. */
const ASKS_WHO = /\bid -u\b|\$\{?E?UID\b|\bwhoami\b/;

/** What in an image's start works only as root; `null` if nothing is known to. */
export function needOfRoot(facts: Facts, { user = 'root' }: Described, start: string): string | null {
  if (!/^(?:root|0)(?::|$)/.test(user)) return null;
  const scripts = [start, ...start.split(' ').map((word) => fileBehind(facts, word)?.text ?? '')]
    .map((text) => text.replaceAll(/^[ \t]*#.*/gm, ''))
    .filter((text) => !ASKS_WHO.test(text));
  const [, command, supervisor] = OF_ROOT.exec(scripts.join('\n')) ?? [];
  const switches = facts.texts.some(({ path, text }) => SUPERVISOR_FILES.test(path) && /^user *=/m.test(text));
  return command ?? supervisor ?? (switches && /supervisord/.test(scripts.join()) ? 'supervisord' : null);
}
