import { z } from 'zod';

/** The most items that a list of a recipe or a binding may have. */
export const LIST_LIMIT = 256;
export const MEBIBYTE = 1_048_576;
export const DAY_MS = 86_400_000;

export const list = <T extends z.ZodType>(item: T) => z.array(item).max(LIST_LIMIT).default([]);

/** The maximum number of replicas of one target. */
export const REPLICA_LIMIT = 32;
