"""Drives the console with Debian's Chromium. Controls are found by their visible text, and operated with the keyboard."""

import contextlib
import json
import os
import pathlib
import shutil
import tempfile
import urllib.parse

from tests.support.harness import TOP, need, skip, until

need("chromium", "chromium")
need("chromedriver", "chromium-driver")
try:
    from selenium import webdriver
    from selenium.common.exceptions import ElementNotInteractableException, StaleElementReferenceException
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.keys import Keys
except ImportError:
    skip("Selenium is missing: install the Debian package python3-selenium")

SCREENSHOTS = TOP / "build/console-screenshots"
SCOPE = "(document.querySelector('dialog[open]') ?? document.body)"
FIND = f"""const [selector, text, row] = arguments;
return [...{SCOPE}.querySelectorAll(selector)].find(one =>
  !one.disabled && one.textContent.split(/[:,.] | [(]/)[0] === text && (!row || one.closest('tr')?.textContent.includes(row)));"""
PASTE = "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('input', {bubbles: true}))"
TYPED_CHARACTERS_MAX = 20


class Browser:
    def __init__(self, link=None):
        self.origin, self.downloads = None, pathlib.Path(tempfile.mkdtemp(prefix="millrace-downloads-"))
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        options.accept_insecure_certs = True
        for flag in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server", "--force-prefers-reduced-motion",
                     "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"):
            options.add_argument(flag)
        options.add_experimental_option("prefs", {"download.default_directory": str(self.downloads), "credentials_enable_service": False,
                                                  "profile.default_content_setting_values.automatic_downloads": 1})
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.resize(1360, 900)
        if link:
            self.visit(link)

    def visit(self, link):
        self.origin = link.partition("/#")[0].rstrip("/")
        self.driver.get(link)

    def close(self):
        try:
            if self.origin:
                self.leave()
        finally:
            self.driver.quit()
            shutil.rmtree(self.downloads)

    def leave(self):
        """Fails if there was a script error, a violation of the content security policy, or a request to another origin."""
        origin, self.origin = self.origin, None
        self.driver.get("about:blank")
        errors = [one for one in self.driver.get_log("browser")
                  if one["level"] == "SEVERE" and not (one["source"] == "network" and "/api/" in one["message"])]
        events = [json.loads(one["message"])["message"] for one in self.driver.get_log("performance")]
        urls = {one["params"]["request"]["url"] for one in events
                if one["method"] == "Network.requestWillBeSent" and one["params"]["documentURL"].startswith(origin)}
        foreign = [url for url in urls if not url.startswith((origin + "/", "data:"))]  # Chromium draws its date field with a data URL.
        assert urls and not errors and not foreign, (errors, foreign)

    def resize(self, width, height):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})

    def evaluate(self, expression):
        return self.driver.execute_script(f"return {expression}")

    def text(self):
        return " ".join(self.evaluate(f"{SCOPE}?.innerText ?? ''").split())

    def wait(self, condition, what):
        return until(condition, lambda: f"{what}; the page says: {self.text()[:1500]}", pause_seconds=0.1)

    def shows(self, *texts):
        self.wait(lambda: all(map(self.text().__contains__, texts)), f"the page shows {texts}")

    def lacks(self, text):
        self.wait(lambda: text not in self.text(), f"the page lacks {text}")

    def open(self, name_of_page, **view):
        self.driver.get(f"{self.origin}/#/{name_of_page}?{urllib.parse.urlencode(view)}")
        self.settle()

    def settle(self):
        """Waits for a pending redraw."""
        self.driver.execute_async_script("requestAnimationFrame(() => setTimeout(arguments[0]))")

    def operate(self, selector, text, row, action):
        def attempt():
            try:
                found = self.driver.execute_script(FIND, selector, text, row)
                return found and not action(found)
            except (StaleElementReferenceException, ElementNotInteractableException):
                return False

        self.wait(attempt, f"{text} can be used")
        self.settle()

    def press(self, text, row=""):
        self.operate("a, button", text, row, lambda found: found.send_keys(Keys.ENTER))

    def fill(self, values):
        def enter(label, value):
            control = label.find_element("xpath", "following-sibling::*")
            if control.tag_name == "select":
                index = self.driver.execute_script("return [...arguments[0].options].map(one => one.text)", control).index(value)
                control.send_keys(Keys.HOME, Keys.DOWN * index)
            elif len(value) > TYPED_CHARACTERS_MAX or control.get_dom_attribute("type") == "datetime-local":
                self.driver.execute_script(PASTE, control, value)
            else:
                control.send_keys(Keys.CONTROL, "a", Keys.NULL, value or Keys.BACKSPACE)

        for name, value in values.items():
            self.operate("label > span", name, "", lambda label, value=value: enter(label, value))

    def act(self, verb, values, command, row="", photo=None):
        """Opens a dialog, fills it in, checks the equivalent command, and confirms."""
        self.press(verb, row)
        self.fill(values)
        self.shows("Equivalent command", command)
        if photo:
            self.photograph(photo)
        self.press("Save" if verb == "Edit" else verb)
        self.wait(lambda: self.evaluate("!document.querySelector('dialog') && document.querySelector('.toast').textContent"), "the action is confirmed")

    @contextlib.contextmanager
    def new_tab(self, text):
        """Opens a link as Ctrl and a click do, which gives the tab an empty sessionStorage."""
        first = self.driver.current_window_handle
        self.operate("a", text, "", lambda found: found.send_keys(Keys.CONTROL, Keys.ENTER))
        self.driver.switch_to.window(self.wait(lambda: set(self.driver.window_handles) - {first}, "a tab opens").pop())
        try:
            yield
        finally:
            self.driver.close()
            self.driver.switch_to.window(first)

    def first_column(self):
        return self.evaluate("[...document.querySelectorAll('main td:first-child')].map(cell => cell.textContent.trim())")

    def downloaded(self, name):
        path = self.downloads / name
        self.wait(lambda: path.exists() and path.stat().st_size, f"{name} is downloaded")
        return path.read_bytes()

    def photograph(self, name):
        """Checks that the page fits each width. Except in CI, it also saves screenshots for a review by eye."""
        SCREENSHOTS.mkdir(exist_ok=True)
        self.lacks("Loading…")
        for variant, theme, width in (("narrow", "light", 390), ("dark", "dark", 1360), ("light", "light", 1360)):
            self.resize(width, 900)
            if os.environ.get("CI") != "true":
                self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": theme}]})
                self.wait(lambda theme=theme: self.evaluate("document.documentElement.dataset.theme") == theme, f"the theme is {theme}")
                self.driver.save_screenshot(str(SCREENSHOTS / f"{name}-{variant}.png"))
            assert self.evaluate("document.documentElement.scrollWidth") <= width, f"{name} is wider than {width} pixels"
