import { hostOfRelay } from '../api.ts';
import { useLive } from '../live/index.ts';
import { type CommandPlace, placeOf, withPlace } from './command-place.ts';

export function usePlace(): CommandPlace {
  const directory = useLive((live) => live.fleet?.directory);
  return placeOf(hostOfRelay(), location.hostname, directory);
}

/** The text, with each of its commands directed at this page's server. */
export const usePlaced = (text: string): string => withPlace(text, usePlace());
