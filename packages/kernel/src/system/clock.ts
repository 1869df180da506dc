import { readFileSync } from 'node:fs';
import type { Clock } from '../clock.ts';
import { windowsCalls } from '../ownership/win32.ts';
import { ON_WINDOWS } from './platform.ts';

/** A clock for deadlines. It needs no boot id, so it works on every platform. */
export const monotonicClock: Pick<Clock, 'monotonicMs'> = { monotonicMs: () => Number(process.hrtime.bigint()) / 1e6 };

/**
 * The machine's clocks. Monotonic time is CLOCK_MONOTONIC, which `process.hrtime` reads, so it compares between the
 * processes of one boot. So does the performance counter of Windows.
 */
export function systemClock(): Clock {
  const bootId = ON_WINDOWS ? windowsBootId() : readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  return {
    bootId,
    wallMs: () => Date.now(),
    ...monotonicClock,
  };
}

const SYSTEM_TIME_OF_DAY = 3;

/**
 * Identifies the boot by its time. Windows shifts that time whenever the clock is set, so subtract the sum of the
 * shifts.
 */
function windowsBootId(): string {
  const ntdll = windowsCalls('ntdll.dll', { NtQuerySystemInformation: 'int (int, void *, uint32, void *)' })();
  const times = Buffer.alloc(48);
  const status = ntdll.NtQuerySystemInformation(SYSTEM_TIME_OF_DAY, times, times.length, null);
  if (status !== 0) throw new Error(`Windows does not tell when it booted (status ${status})`);
  return `windows-${times.readBigInt64LE(0) - times.readBigInt64LE(32)}`;
}
