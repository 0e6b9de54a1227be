// The half of browser.rs that runs in every page.
window.driver = {
  text: (element) => (element.innerText ?? "").replace(/\s+/g, " ").trim(),

  debounces: new Set(),

  isSettled: () =>
    driver.debounces.size === 0 &&
    document.readyState === "complete" && document.fonts.status === "loaded" && !window.isLeaving &&
    !document.querySelector(".htmx-request, .htmx-swapping, .htmx-settling, .htmx-added, [data-waiting]"),

  // Prefers an exact name to a partial one, and the page's content to its navigation.
  find(target, selector, names) {
    const visible = (css) => [...document.querySelectorAll(css)].filter((it) => it.checkVisibility());
    if (target.startsWith("css:")) return visible(target.slice(4))[0];
    const rank = (it) => (it.closest("#toasts") ? 0 : it.closest("main") ? 1 : 2);
    const all = visible(selector).sort((a, b) => rank(a) - rank(b));
    return all.find((it) => names(it).includes(target)) ?? all.find((it) => names(it).some((name) => name?.includes(target)));
  },

  field: (label) =>
    driver.find(label, "input, select, textarea", (it) => [...[...it.labels].map(driver.text), it.ariaLabel, it.name]),

  // Returns a point at which a click hits the target, or nothing while it is covered.
  locate(target) {
    const element = driver.find(target, "a, button, summary, label, input", (it) => [driver.text(it), it.ariaLabel]);
    if (!element) return null;
    element.scrollIntoView({ block: "center", inline: "nearest" });
    const box = element.getClientRects()[0];
    const point = [box.x + box.width / 2, box.y + box.height / 2];
    return element.contains(document.elementFromPoint(...point)) && point;
  },

  // Focuses a field for typing. Lists and dates have native pickers, so they are set directly.
  prepare(label, text) {
    const field = driver.field(label);
    if (!field) return null;
    field.focus();
    if (text && !field.options && !["date", "time", "month"].includes(field.type)) return field.select(), "type";
    field.value = field.options ? [...field.options].find((it) => it.text === text || it.value === text).value : text;
    for (const kind of ["input", "change"]) field.dispatchEvent(new Event(kind, { bubbles: true }));
    return "set";
  },
};

// Pages send a request 120 to 300 ms after the last input, and its reply can move the target of a click.
{
  const { setTimeout: set, clearTimeout: clear } = window;
  window.setTimeout = (action, ms, ...rest) => {
    if (!(ms >= 120 && ms <= 300)) return set(action, ms, ...rest);
    const id = set(() => (driver.debounces.delete(id), action(...rest)), ms);
    driver.debounces.add(id);
    return id;
  };
  window.clearTimeout = (id) => (driver.debounces.delete(id), clear(id));
}

// These listeners are added last, so that they see whether the page handled an event itself.
addEventListener("load", () => {
  const leave = (event) => void (window.isLeaving ||= !event.defaultPrevented);
  addEventListener("submit", leave);
  addEventListener("beforeunload", leave);
  addEventListener("click", (event) => event.target.closest("a[href^='/']:not([href*='#'])") && leave(event));
});
addEventListener("securitypolicyviolation", (event) => {
  throw new Error(`${location.pathname} violates ${event.violatedDirective}: ${event.blockedURI}`);
});
