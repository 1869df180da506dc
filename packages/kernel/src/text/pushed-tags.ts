/** A tag in a push: `NAME:COMMIT`, and for an annotated one its time as `:SECONDS`. Unusual names are left out. */
export const PUSHED_TAG = /^(\w(?:[\w+@-]|[./](?=\w)){0,99}):([0-9a-f]{40}(?:[0-9a-f]{24})?)(?::(\d{1,12}))?$/;
/** The most tags in one push. They must all fit into a URL. */
export const PUSHED_TAGS_LIMIT = 40;
