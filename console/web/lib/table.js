// A table with sorting, a filter and pages, whose state is in the link.
import { h, keep, update } from "./dom.js";
import { icon } from "./icons.js";
import { t } from "./texts.js";
import { button, emptyState, searchBox } from "./widgets.js";

/** @typedef {import("./dom.js").Child} Child */
/**
 * @template R
 * @typedef {object} Column
 * @property {string} id
 * @property {Child} title
 * @property {(row: R) => Child} cell
 * @property {(row: R) => string | number | bigint} [sort] Makes the column sortable.
 * @property {boolean} [numeric] Aligns the column to the right.
 * @property {boolean} [wide] Hides the column on a narrow screen.
 */
/**
 * @template R
 * @typedef {object} TableOptions
 * @property {string} label The accessible name.
 * @property {(Column<R> | false)[]} columns
 * @property {(row: R) => string | number} key
 * @property {import("./page.js").Page} [page] Keeps the state in its parameters q, sort and page.
 * @property {string} [prefix] Precedes those names, for a second table on a page.
 * @property {(row: R) => string} [filter] The text that the filter searches. Adds the filter's input.
 * @property {string} [sort] The id of the initial sort column, after "-" for descending order.
 * @property {number} [pageSize]
 * @property {Child} [toolbar] Shown beside the filter.
 * @property {() => Child} [empty]
 * @property {(row: R) => string} [rowClass]
 * @property {(row: R) => Child} [detail] Content for a full-width row below the row, if any.
 */

const COLLATOR = new Intl.Collator("en", { numeric: true });

/** @param {string | number | bigint} a @param {string | number | bigint} b */
function compare(a, b) {
  if (typeof a === "string" && typeof b === "string") return COLLATOR.compare(a, b);
  return a < b ? -1 : Number(a > b);
}

/** @template R */
export class Table {
  #options;
  #columns;
  #state;
  /** @type {readonly R[]} */
  #rows = [];
  #body = h("div");

  /** @param {TableOptions<R>} options */
  constructor(options) {
    const { page, prefix = "", filter, toolbar } = options;
    this.#options = options;
    this.#columns = options.columns.flatMap((column) => (column ? [column] : []));
    this.#state = {
      q: page?.param(`${prefix}q`) ?? "",
      sort: page?.param(`${prefix}sort`) || (options.sort ?? ""),
      page: Math.max(parseInt(page?.param(`${prefix}page`) ?? "") || 1, 1),
    };
    const search = filter && searchBox(options.label, this.#state.q, (q) => this.#change({ q, page: 1 }));
    this.element = keep(h("div", { class: "table" },
      (filter || toolbar) && h("div", { class: "toolbar" }, search, toolbar),
      this.#body));
  }

  /**
   * A table whose rows the broker filters: the filter's input sets the parameter q, and refreshes the page.
   * @template R
   * @param {TableOptions<R> & {page: import("./page.js").Page, filter?: undefined}} options
   */
  static withRemoteFilter(options) {
    const { page, prefix = "", label, toolbar, empty } = options;
    /** @type {Table<R>} */
    const table = new Table({
      ...options,
      toolbar: [searchBox(label, page.param(`${prefix}q`), (q) => {
        table.#change({ q, page: 1 });
        page.refresh();
      }), toolbar],
      empty: () => (table.#state.q ? emptyState({ icon: "search", title: t("noMatch") }) : empty?.()),
    });
    return table;
  }

  /** @param {readonly R[]} rows */
  update(rows) {
    this.#rows = rows;
    const { label, pageSize = 50, empty } = this.#options;
    const matching = this.matching();
    if (!matching.length) {
      update(this.#body, rows.length ? emptyState({ icon: "search", title: t("noMatch") }) : empty?.() ?? emptyState({ title: t("noRows") }));
      return;
    }
    const page = Math.min(this.#state.page, Math.ceil(matching.length / pageSize));
    const shown = matching.slice((page - 1) * pageSize, page * pageSize);
    update(this.#body,
      h("div", { class: "table-scroll", key: "rows" }, h("table", { "aria-label": label },
        h("thead", null, h("tr", null, this.#columns.map((column) => this.#heading(column)))),
        h("tbody", null, shown.map((row) => this.#row(row))))),
      matching.length > pageSize && this.#pager(page, pageSize, matching.length));
  }

  /** The rows of all pages that pass the filter, sorted. */
  matching() {
    const { filter } = this.#options;
    const { q, sort } = this.#state;
    const words = q.toLowerCase().split(/\s+/).filter(Boolean);
    const rows = this.#rows.filter((row) => !filter || words.every((word) => filter(row).toLowerCase().includes(word)));
    const valueOf = this.#columns.find(({ id }) => id === sort.replace(/^-/, ""))?.sort;
    if (!valueOf) return rows;
    const direction = sort.startsWith("-") ? -1 : 1;
    return rows.map((row) => ({ row, value: valueOf(row) }))
      .sort((a, b) => direction * compare(a.value, b.value)).map(({ row }) => row);
  }

  /** @param {{q?: string, sort?: string, page: number}} changes */
  #change(changes) {
    const { q, sort, page } = Object.assign(this.#state, changes);
    const { prefix = "" } = this.#options;
    this.#options.page?.setParams({
      [`${prefix}q`]: q,
      [`${prefix}sort`]: sort === this.#options.sort ? null : sort,
      [`${prefix}page`]: page > 1 ? page : null,
    });
    this.update(this.#rows);
  }

  /** @param {Column<R>} column */
  #classOf({ numeric, wide }) {
    return [numeric && "numeric", wide && "wide"].filter(Boolean).join(" ") || null;
  }

  /** @param {Column<R>} column */
  #heading(column) {
    const { id, title, sort, numeric } = column;
    const order = this.#state.sort === id ? "ascending" : this.#state.sort === `-${id}` ? "descending" : null;
    const descends = order ? order === "ascending" : numeric;
    const onclick = () => this.#change({ sort: descends ? `-${id}` : id, page: 1 });
    return h("th", { scope: "col", class: this.#classOf(column), "aria-sort": order },
      sort ? h("button", { type: "button", onclick }, title, order && icon(order === "ascending" ? "up" : "down")) : title);
  }

  /** @param {R} row */
  #row(row) {
    const key = this.#options.key(row);
    const detail = this.#options.detail?.(row);
    return [
      h("tr", { key: `row ${key}`, class: this.#options.rowClass?.(row) },
        this.#columns.map((column) => h("td", { class: this.#classOf(column) }, column.cell(row)))),
      detail ? h("tr", { key: `detail ${key}`, class: "detail" }, h("td", { colspan: this.#columns.length }, detail)) : null,
    ];
  }

  /** @param {number} page @param {number} size @param {number} count */
  #pager(page, size, count) {
    const last = Math.min(page * size, count);
    const options = { iconOnly: true, small: true };
    return h("div", { class: "pager", key: "pager" },
      t("range", { first: (page - 1) * size + 1, last, count }),
      button(t("previous"), () => this.#change({ page: page - 1 }), { ...options, icon: "left", disabled: page === 1 }),
      button(t("next"), () => this.#change({ page: page + 1 }), { ...options, icon: "right", disabled: last === count }));
  }
}
