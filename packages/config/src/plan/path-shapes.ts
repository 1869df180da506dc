import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName, type Path } from '../document/path.ts';
import { isWindowsPath } from '../document/windows-path.ts';
import type { HostFacts } from './host-facts.ts';

type Placed = readonly [field: Path, path: string | undefined];

/** Checks that each field that accepts both Linux and Windows paths has the right kind for its machine. */
export function checkPathShapes({ binding, document }: BindingDocument, { platform }: HostFacts): ConfigFault[] {
  const paths: readonly Placed[] = [
    [['state', 'root'], binding.state?.root],
    ...Object.entries(binding.interpreter).map(([name, { path }]): Placed => [['interpreter', name, 'path'], path]),
    ...Object.entries(binding.secret).flatMap(([name, { file, command }]): Placed[] => [
      [['secret', name, 'file'], file],
      [['secret', name, 'command', 0], command?.[0]],
    ]),
    ...Object.entries(binding.runner).flatMap(([profile, { allowed_programs: programs }]) =>
      Object.entries(programs).map(([name, path]): Placed => [['runner', profile, 'allowed_programs', name], path]),
    ),
  ];
  const isWindows = platform === 'windows';
  const [system, other, example] = isWindows ? ['Windows', 'Linux', "'C:\\…'"] : ['Linux', 'Windows', '"/…"'];
  return paths.flatMap(([field, path]) => {
    if (path === undefined || isWindowsPath(path) === isWindows) return [];
    const message = `${path} is a ${other} path, and the machine "${binding.node}" runs ${system}; write ${example}`;
    return [faultAt(document, field, 'invalid-value', `${fieldName(field)}: ${message}`)];
  });
}
