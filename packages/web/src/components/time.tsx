import { useNow } from '../clock.ts';
import { dateTimeText } from './dates.ts';

export function durationText(ms: number): string {
  if (ms < 999.5) return `${ms < 10 ? Math.round(ms * 10) / 10 : Math.round(ms)} ms`;
  if (ms < 9_950) return `${(ms / 1000).toFixed(1)} s`;
  return secondsText(Math.round(ms / 1000));
}

function secondsText(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3_600)} h` : `${Math.floor(seconds / 86_400)} days`;
}

export const Duration = ({ ms }: { readonly ms: number }) => <span className="number">{durationText(ms)}</span>;

/** "3 min ago" or "in 3 min", by the daemon's clock. `bare` shows only the duration. */
export function Ago({ at, bare = false }: { readonly at: string; readonly bare?: boolean }) {
  const seconds = Math.round((useNow() - Date.parse(at)) / 1000);
  // The clock ticks once a second, so a very recent time can seem to be in the future.
  const isAhead = seconds < -2;
  const length = secondsText(isAhead ? -seconds : Math.max(seconds, 0));
  return (
    <time dateTime={at} title={dateTimeText(at)}>
      {bare ? length : isAhead ? `in ${length}` : `${length} ago`}
    </time>
  );
}
