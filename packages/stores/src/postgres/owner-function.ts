import { identifier } from './connection.ts';

/**
 * The statements that create a temporary PL/pgSQL function of `owner`. The caller then sets its role back.
 *
 * Planning a query may run functions of a table's indexes. In a SECURITY DEFINER function they have only the owner's
 * privileges, and cannot change their role.
 */
export const ownerFunction = (owner: string, signature: string, definition: string): string =>
  `SET ROLE ${identifier(owner)}; CREATE FUNCTION pg_temp.${signature} LANGUAGE plpgsql SECURITY DEFINER
    SET row_security = off SET search_path = pg_catalog ${definition}`;
