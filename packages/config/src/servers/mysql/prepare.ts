// What apps expect of MySQL and MariaDB, and a new server lacks. The texts are parts of the start script.
// A file in `done` marks each finished step. A step that fails never stops the start, and the next start repeats it.

/** Runs `load` on `zones.sql` whenever the machine's time zones differ from those that the server has. */
const withZones = (converter: string, load: string): string => `mkdir -p done
if { echo 'USE mysql;' && ${converter} /usr/share/zoneinfo 2> /dev/null; } > zones.sql; then
  sum=$(cksum < zones.sql)
  if [ "$sum" != "$(cat done/zones 2> /dev/null)" ]; then
    rm -f done/zones
    ${load}
  fi
else
  echo 'No time zones were loaded. Install the package tzdata, and restart this server.' >&2
fi
rm -f zones.sql`;

/** MariaDB has no transactions on these tables, so it fills them in a run without clients or events. */
export const PREPARE_MARIADB = withZones(
  'mariadb-tzinfo-to-sql',
  'serve mariadbd --no-defaults --datadir="$PWD/data" --bootstrap < zones.sql && echo "$sum" > done/zones || :',
);

/** MySQL skips the rest of its first statements after an error, so a mark that it writes itself proves success. */
const mark = (step: string, text: string): string => `echo "SELECT '${text}' INTO OUTFILE '$PWD/done/${step}';"`;

/** One transaction replaces the zones, because a server whose default zone is missing does not start. */
const REPLACE_ZONES = `{
      echo 'BEGIN;'
      sed 's/^TRUNCATE TABLE/DELETE FROM/; /^START TRANSACTION/d' zones.sql
      ${mark('zones', '$sum')}
    } >> more.sql`;

export const PREPARE_MYSQL = `bin=$(dirname "$(readlink -f "$(command -v mysqld)")")
${withZones('"$bin/mysql_tzinfo_to_sql"', REPLACE_ZONES)}
# From 9.6 on, MD5() and SHA1() are in a component.
if [ -e "$bin/../lib/plugin/component_classic_hashing.so" ] && [ ! -e done/hashing ]; then
  echo "INSTALL COMPONENT 'file://component_classic_hashing';"
  ${mark('hashing', 'installed')}
fi >> more.sql`;
