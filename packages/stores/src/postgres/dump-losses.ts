import type { Session } from './port.ts';

const LIMIT = 20;

/** A query that names a database's subscriptions. A dump and a swap both lose them, and must name them alike. */
export const subscriptionsOf = (database: '$1' | 'current_database()'): string =>
  `SELECT 'the subscription ' || subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid
    WHERE datname = ${database}`;

/** The query of `lostByDump`. `own` is the database's owner. What an extension brings comes back with it. */
const LOSSES = `SET search_path = pg_catalog;
  WITH db AS (SELECT oid, datdba AS own FROM pg_database WHERE datname = current_database()),
  owned (class, id, owner) AS (
    SELECT tableoid, oid, relowner FROM pg_class c WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
      AND relpersistence <> 't'
      AND NOT (relkind = 'S' AND EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND refobjsubid > 0))
    UNION ALL SELECT tableoid, oid, proowner FROM pg_proc
    UNION ALL SELECT tableoid, oid, typowner FROM pg_type WHERE typtype IN ('d', 'e', 'r')
    UNION ALL SELECT tableoid, oid, lomowner FROM pg_largeobject_metadata
    UNION ALL SELECT tableoid, oid, nspowner FROM pg_namespace n WHERE nspname !~ '^pg_|^public$'
      AND NOT EXISTS (SELECT FROM pg_extension WHERE extnamespace = n.oid)),
  lost (class, id, phrase) AS (
    SELECT class, id, 'the owner ' || pg_get_userbyid(owner) || ' of the %s' FROM owned, db
      WHERE NOT pg_has_role(own, owner, 'MEMBER') AND pg_get_userbyid(owner) !~ '_[0-9a-f]{16}(_[0-9]+)?$'
    UNION ALL SELECT tableoid, oid, 'the %s' FROM pg_event_trigger
    UNION ALL SELECT p.tableoid, p.oid, 'the %s' FROM pg_publication p WHERE puballtables OR EXISTS (
      SELECT FROM pg_depend d JOIN pg_class c ON c.oid = classid
      WHERE refobjid = p.oid AND relname = 'pg_publication_namespace')
    UNION ALL SELECT tableoid, oid, 'the %s' FROM pg_foreign_server
    UNION ALL SELECT tableoid, oid, 'the %s' FROM pg_opclass
    UNION ALL SELECT c.tableoid, c.oid, 'the %s' FROM pg_cast c, db WHERE castmethod = 'b' OR NOT EXISTS (
      SELECT FROM pg_type WHERE oid IN (castsource, casttarget) AND typowner = own)
    UNION ALL SELECT p.tableoid, p.oid, 'the %s' FROM pg_proc p JOIN pg_language l ON l.oid = prolang
      WHERE (proleakproof OR NOT lanpltrusted) AND prokind <> 'a'
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = p.tableoid AND objid = p.oid AND deptype = 'i')
    UNION ALL SELECT a.tableoid, a.oid, 'the %s' FROM pg_default_acl a, db
      WHERE NOT pg_has_role(own, defaclrole, 'MEMBER'))
  SELECT replace(phrase, '%s', pg_describe_object(class, id, 0)) AS phrase FROM lost WHERE id >= 16384
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = class AND objid = id AND deptype = 'e')
  UNION ALL ${subscriptionsOf('current_database()')}
  UNION ALL SELECT 'the invalid index ' || indexrelid::regclass FROM pg_index JOIN pg_class c ON c.oid = indexrelid
    WHERE NOT indisvalid AND relkind = 'i'
  UNION ALL SELECT 'the privileges on the ' || pg_describe_object(class, id, 0) FROM db, (
      SELECT tableoid, oid, relowner, relacl, acldefault('r', relowner) FROM pg_class WHERE relkind <> 'S'
      UNION ALL SELECT tableoid, oid, proowner, proacl, acldefault('f', proowner) FROM pg_proc
    ) AS granted (class, id, owner, acl, usual)
    LEFT JOIN pg_init_privs ON classoid = class AND objoid = id AND objsubid = 0
    WHERE NOT pg_has_role(own, owner, 'MEMBER') AND acl::text <> coalesce(initprivs, usual)::text
      AND EXISTS (SELECT FROM pg_depend WHERE classid = class AND objid = id AND deptype = 'e')
  ORDER BY 1`;

/**
 * Names what a dump of the session's database would not bring back, since its owner loads it: short phrases such as
 * `the event trigger audit`. It reads only the catalog, and sets the session's search path. An extension that would
 * fail the whole load is found by `whyExtensionLost`.
 */
export async function lostByDump(session: Session): Promise<string[]> {
  const phrases = (await session.query<{ phrase: string }>(LOSSES)).map(({ phrase }) => phrase);
  return phrases.length > LIMIT ? [...phrases.slice(0, LIMIT), `${phrases.length - LIMIT} more objects`] : phrases;
}
