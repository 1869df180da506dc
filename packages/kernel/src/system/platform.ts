import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { kernel32 } from '../ownership/windows-process.ts';

export const ON_WINDOWS = process.platform === 'win32';

/** The directory of Windows itself, which only administrators change. */
export const windowsDirectory = (): string => process.env['SystemRoot'] ?? 'C:\\Windows';

/** These describe the machine, not a user. Without them, sockets, random numbers or the search for a compiler fail. */
const MACHINE_VARIABLES = `SystemRoot SystemDrive windir ComSpec PATHEXT OS NUMBER_OF_PROCESSORS PROCESSOR_ARCHITECTURE
  ProgramData ProgramFiles ProgramFiles(x86) ProgramW6432`.split(/\s+/);

/** Adds the variables that a program needs on Windows. Names are case-insensitive there. */
export function withWindowsVariables(given: Readonly<Record<string, string>>): Record<string, string> {
  const taken = new Set(Object.keys(given).map((name) => name.toUpperCase()));
  const needed: readonly (readonly [string, string | undefined])[] = [
    ['PATH', `${join(windowsDirectory(), 'System32')};${windowsDirectory()}`],
    ...MACHINE_VARIABLES.map((name) => [name, process.env[name]] as const),
  ];
  const added = needed.flatMap(([name, value]) =>
    value === undefined || taken.has(name.toUpperCase()) ? [] : [[name, value] as const],
  );
  return { ...Object.fromEntries(added), ...given };
}

/**
 * `spawn` options for a program that `killGroup` can kill. On Windows, the children of a detached program would open
 * windows.
 */
export const OWN_GROUP = { detached: !ON_WINDOWS, windowsHide: true } as const;

const SYNCHRONIZE = 0x10_0000;

/** Kills a child that was started with `OWN_GROUP`, and what it started. */
export function killGroup(child: ChildProcess): void {
  if (child.pid === undefined) return;
  if (ON_WINDOWS) {
    if (child.exitCode !== null || child.signalCode !== null) return;
    const taskkill = join(windowsDirectory(), 'System32', 'taskkill.exe');
    // Hold a handle so that the pid is not reused before taskkill has used it (F12).
    const handle = kernel32().OpenProcess(SYNCHRONIZE, 0, child.pid);
    // Loaded lazily, because every program of Idunn loads this file.
    const { execFile } = process.getBuiltinModule('node:child_process');
    execFile(taskkill, ['/T', '/F', '/PID', String(child.pid)], { windowsHide: true }, () => {
      child.kill();
      kernel32().CloseHandle(handle);
    });
    return;
  }
  try {
    process.kill(-child.pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
