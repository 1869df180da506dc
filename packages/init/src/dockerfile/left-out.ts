import type { Facts } from '../facts.ts';
import { procfileOf } from '../guess/procfile.ts';
import { serverDoubt, serverSigns } from '../guess/state-signs.ts';
import type { Doubt } from '../model.ts';
import type { Known } from './known.ts';

/** What the repository asks for beside its Dockerfile, and an image does not get. */
export function leftOut(facts: Facts, { settings }: Known): readonly Doubt[] {
  const entries = procfileOf(facts).filter(({ name }) => name !== 'web');
  const usual = settings.releaseCommand;
  const release = entries.find(({ name }) => name === 'release')?.command ?? usual?.argv.join(' ');
  const unreleased = {
    what: `${release} does not run: an image has no release command`,
    remedy: 'Unless its ENTRYPOINT or CMD runs that before the server, add it there, or use --builder stack.',
  };
  return [
    ...settings.doubts,
    ...(settings.knowsState ? [] : serverSigns(facts).map(serverDoubt)),
    ...(release === undefined ? [] : [unreleased]),
    ...entries
      .filter(({ name }) => name !== 'release')
      .map(({ because }) => ({
        what: `${because}, which does not run: an image has no further processes`,
        remedy: 'Deploy it as a target of its own, or use --builder stack.',
      })),
  ];
}
