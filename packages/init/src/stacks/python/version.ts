import { type Facts, textOf } from '../../facts.ts';
import type { Doubt } from '../../model.ts';

/** The lowest version that `requires-python`, or Poetry's `python`, allows. */
const LOWEST = /^\s*(?:requires-)?python\s*=\s*["'](?:[^"'\n]*,\s*)?(?:>=|~=|==|\^|~)\s*3\.(\d+)/m;

/** Warns if the machine's Python is older than the project allows. */
export function versionDoubts(facts: Facts): readonly Doubt[] {
  const wanted = LOWEST.exec(textOf(facts, 'pyproject.toml') ?? '')?.[1];
  const { pythonVersion } = facts;
  if (wanted === undefined || pythonVersion === undefined) return [];
  if (Number(pythonVersion.split('.')[1]) >= Number(wanted)) return [];
  return [
    {
      what: `pyproject.toml needs Python 3.${wanted}, and python3 is ${pythonVersion}, so the build will fail`,
      remedy:
        `Install it where every user can read it, as by uv python install 3.${wanted} --install-dir /opt/python. ` +
        'Then run PATH=ITS_DIRECTORY/bin:$PATH idunn init --overwrite.',
    },
  ];
}
