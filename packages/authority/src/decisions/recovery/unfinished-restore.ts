// Decides whether other commands wait for a restore that has begun to replace the data, and cannot finish.

import { type Plan, traitsOf } from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import type { DeployEvidence } from '../steps/evidence.ts';

/**
 * True if the restore ends unfinished, because a stop has waited too long. Half-exchanged files carry a mark, so
 * nothing starts on them until another restore has finished. A database server has no such mark: a later start could
 * find the backup's database beside today's files (I15).
 */
export const isLeftUnfinished = ({ overdueStop }: DeployEvidence, { state }: Plan): boolean =>
  overdueStop !== undefined && !traitsOf(state).hasServer;

/** The remedy while the restore is retried. */
export const unfinishedRemedy = ({ remedy }: Refusal, { target, state }: Plan): string =>
  traitsOf(state).hasServer
    ? `${remedy} Every command waits, because the database and the files may not fit together. ` +
      'Remove that cause, and the restore finishes by itself.'
    : `${remedy} To give it up: idunn down ${target}`;
