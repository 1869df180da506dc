import { spawn } from 'node:child_process';
import { koffiPath } from '@idunn/kernel/ownership';

/**
 * Sends Ctrl+C to a program's console, or `WM_CLOSE` to its windows if it has none. A helper process does this, because
 * a process can attach to only one console. The helper first opens the program and checks its creation time (F12).
 */
const SCRIPT = `
const [path, pid, startTime] = process.argv.slice(1).map((word, index) => (index === 1 ? Number(word) : word));
const koffi = require(path);
const from = (library) => (prototype, ...values) => koffi.load(library).func(prototype)(...values);
const [kernel, user] = [from('kernel32.dll'), from('user32.dll')];
const held = kernel('intptr OpenProcess(uint32, int, uint32)', 0x1000, 0, pid);
const [created, other] = [Buffer.alloc(8), Buffer.alloc(8)];
kernel('int GetProcessTimes(intptr, void *, void *, void *, void *)', held, created, other, other, other);
if (String(created.readBigUInt64LE()) !== startTime) process.exit();
kernel('int FreeConsole()');
if (kernel('int AttachConsole(uint32)', pid)) {
  kernel('int SetConsoleCtrlHandler(void *, int)', null, 1);
  kernel('int GenerateConsoleCtrlEvent(uint32, uint32)', 0, 0);
  process.exit();
}
for (let window = 0; (window = user('intptr FindWindowExW(intptr, intptr, str16, str16)', 0, window, null, null)); ) {
  user('uint32 GetWindowThreadProcessId(intptr, void *)', window, other);
  if (other.readUInt32LE() === pid) user('int PostMessageW(intptr, uint32, uintptr, intptr)', window, 0x10, 0, 0);
}`;

/** Asks a program to exit. Returns a function that cancels the request. */
export function askToEnd(pid: number, startTime: string): () => void {
  const words = ['-e', SCRIPT, koffiPath() ?? '', String(pid), startTime];
  const helper = spawn(process.execPath, words, { windowsHide: true, stdio: 'ignore', env: {} });
  // If the helper fails, the program is killed with its job after the grace period.
  helper.on('error', () => undefined).unref();
  return () => void helper.kill();
}
