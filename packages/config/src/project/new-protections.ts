// Names the protections of a Compose project that came after 0.3.0, as far as its binding and its live plan show them.
import type { Binding } from '../binding/schema.ts';
import { projectOf } from '../model/project.ts';
import type { AnyPlan } from '../model/site.ts';
import { isClosedStaging } from './staging-network.ts';

export function projectProtections(binding: Binding, live: AnyPlan | null): readonly (string | false)[] {
  const project = projectOf(live?.launch);
  if (project === null || live?.launch === undefined) return [];
  const outside = live.state?.project?.unprotected ?? [];
  return [
    outside.length > 0 &&
      `Its backups now hold what it writes to ${outside.join(', ')}, and grow by that. The next new version asks ` +
        'about a place that no backup can hold (--accept no-backup:PATH), and a restore before it overwrites one.',
    binding.state?.link_large_folders !== false &&
      'A folder above 128 MiB gets a real copy for its backups, which takes its size once more. ' +
        'If that does not fit, the next new version asks (--accept hard-links:FOLDER).',
    'A crash or a reboot no longer replaces its containers. A new version asks before it drops data outside their ' +
      'volumes (--accept drop:…), if it cannot be rehearsed (--accept unrehearsed), and before it leaves out a file ' +
      'of your folder or a rule for another proxy (--accept ignore:…).',
    project.ports.length > 0 &&
      'On its published ports, a container sees each client’s own address in place of the gateway’s. That needs nft.',
    isClosedStaging(binding) &&
      'From its next deployment it reaches no other machine, unless you deploy with --accept network.',
  ];
}
