// The jq expression that is equivalent to a search. Pure.

/** @type {Record<string, string>} */
const JQ_OPERATORS = { equal: "==", not_equal: "!=", less: "<", greater: ">" };
const PATH_STEP = /\[(\d+)\]|\["((?:[^"\\]|\\.)*)"\]|\['((?:[^'\\]|\\.)*)'\]|\[\*\]|([^.[\]]+)/g;
const IN_ARRAYS = "recurse(arrays[])";
const INDEX = /^\d+$/;

/** @param {string} index */
function jqElement(index) {
  return `arrays | .[${Number(index)}:][:1][]`;
}

/**
 * Selects the values at a field path (client/browse/field_path.h).
 * @param {string} path
 */
function jqField(path) {
  const hasWildcards = /^\$($|\.)|\[/.test(path);
  const flattened = `paths as $p | select($p | map(strings) | join(".") == ${JSON.stringify(path)}) | getpath($p)`;
  if (!hasWildcards && !path.split(".").some((name) => INDEX.test(name))) return flattened;
  const steps = Array.from(path.replace(/^\$(?=$|[.[])/, "").matchAll(PATH_STEP), ([, index, doubleQuoted, singleQuoted, plain]) => {
    if (index) return jqElement(index);
    const name = (doubleQuoted ?? singleQuoted)?.replace(/\\(.)/g, "$1") ?? (plain === "*" && hasWildcards ? undefined : plain);
    if (name === undefined) return ".[]?";
    const member = `objects | select(has(${JSON.stringify(name)}))[${JSON.stringify(name)}]`;
    return plain && INDEX.test(plain) ? `((${jqElement(plain)}), (${member}))` : `${IN_ARRAYS} | ${member}`;
  });
  const stepwise = [...steps, IN_ARRAYS].join(" | ");
  return hasWildcards ? stepwise : `((${flattened}), (${stepwise}))`;
}

/**
 * True for the records of `garam consume --json` that match.
 * @param {ReturnType<typeof import("./selection.js").searchOf>} search @param {boolean} isDecoded
 */
export function jqCondition({ kind, query, field, comparison, in: part, is_case_sensitive }, isDecoded) {
  const [key, value] = ["key", "value"].map((name) => (isDecoded ? `((.decoded_${name} | values | tojson) // .${name})` : `.${name}`));
  const parts = { all: `${key}, ${value}, .headers[][]`, key, value, headers: ".headers[][]" }[part];
  const literal = JSON.stringify(query);
  if (kind !== "field") {
    const pattern = kind === "text" ? JSON.stringify(query.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")) : literal;
    return `any(${parts} | strings | ., (fromjson? | tojson); test(${pattern}${is_case_sensitive ? "" : '; "i"'}))`;
  }
  const operand = /^-?(0|[1-9]\d*)(\.\d+)?$/.test(query) ? `(tonumber? // .) ${JQ_OPERATORS[comparison]} ${query}` : `tostring ${JQ_OPERATORS[comparison]} ${literal}`;
  const test = comparison === "exists" ? "true" : comparison === "contains" ? `tostring | contains(${literal})` : operand;
  return `any(${parts} | strings | fromjson? | ${jqField(field)}${comparison === "exists" ? "" : " | scalars"}; ${test})`;
}
