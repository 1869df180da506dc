/** The first bytes of every SQLite database file, as Latin-1 (https://sqlite.org/fileformat.html). */
export const SQLITE_HEADER = 'SQLite format 3\0';
