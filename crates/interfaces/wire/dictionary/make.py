#!/usr/bin/env python3
"""Writes entries.dict, the zstd dictionary for journal entries. Run `python3 make.py` in this directory.

The dictionary is raw content: common words from the sample store's invented catalog, followed by the entries
of an invented sale. The same inputs always give the same bytes. Stores and head office must have the same
dictionary, so changing it after a release requires a new `WIRE_FORMAT`.
"""

import collections
import csv
import re

WORDS_MAX = 500


def header(major, number):
    if number < 24:
        return bytes([major << 5 | number])
    size = next(size for size in (1, 2, 4, 8) if number < 256**size)
    return bytes([major << 5 | 23 + size.bit_length()]) + number.to_bytes(size, "big")


def cbor(value):
    if value is None or isinstance(value, bool):
        return {None: b"\xf6", False: b"\xf4", True: b"\xf5"}[value]
    if isinstance(value, int):
        return header(0, value) if value >= 0 else header(1, -1 - value)
    if isinstance(value, str):
        return header(3, len(value)) + value.encode()
    if isinstance(value, bytes):
        return header(2, len(value)) + value
    if isinstance(value, list):
        return header(4, len(value)) + b"".join(map(cbor, value))
    return header(5, len(value)) + b"".join(cbor(k) + cbor(v) for k, v in value.items())


def entry(kind, **event):
    """Returns an entry without the fields that src/packed.rs omits."""
    fact = {"Register": {"event": {kind: event}, "request": "1"}}
    return b"\xa7av\x01" + cbor("counter") + cbor(0) + cbor("fact") + cbor(fact)


def money(minor):
    return dict(minor=minor, currency="USD")


def line(number, tax, unit="Each", brand=None):
    return dict(number=number, item="10000", code="10000", description="Milk", department="grocery",
                brand=brand, quantity=dict(milli=1000, unit=unit), unit_price=money(299), deposit=None,
                tax=tax, price_override=None, voided=False)


def line_total(number, discount=0, **more):
    return dict(line=number, extended=money(299), discount=money(discount), deposit=money(0), tax=money(0),
                **more)


def tax_total(tax, **more):
    return dict(tax=tax["id"], name=tax["name"], rate=tax["rate"], included=False, taxable=money(299),
                amount=money(0), **more)


def sale():
    cart, at = dict(lane=bytes(16), number=300), dict(unix_ms=1_800_000_000_000, offset_minutes=-300)
    place = dict(store="1", store_groups=["north"], lane=1, tax=dict(rounding="invoice"))
    state = dict(name="State", rate=70000)
    untaxed = dict(id="none", name="No tax", rate=0, included=False)
    taxed = dict(id="standard", name="Sales tax", rate=70000, included=False, parts=[state])
    parts = [dict(state, taxable=money(299), amount=money(21))]
    promotion = dict(promotion="sale", name="Sale", amount=money(50), times=1)
    units = dict(line=1, count=1, list=money(299), paid=money(249))
    request = dict(number=300, cart=cart, terminal="POI-1", operation=dict(pay=dict(amount=money(299))),
                   by="101", at=at)
    approval = dict(amount=money(299), transaction=dict(id="1", time="2027-01-15T08:00:00Z"), brand="VISA",
                    last_four="0000", token="1", approval_code="000000", slip=["MERCHANT COPY"],
                    customer_slip=["CUSTOMER COPY"])
    card = dict(card=dict(amount=money(299), card=dict(number=300, terminal="POI-1", approval=approval)))
    cash = dict(cash=dict(amount=money(2000)))
    lines = [line(1, taxed, "Kilogram", "Brand"), line(2, untaxed)]
    totals = dict(
        lines=[line_total(1, 50, promotions=[promotion], units=[units]),
               line_total(2, tax_detail=dict(parts=parts)), line_total(3), line_total(4)],
        promotions=[], taxes=[tax_total(taxed, parts=parts), tax_total(untaxed)], gross=money(299),
        discount=money(0), deposits=money(0), tax_added=money(0), tax_included=money(0), total=money(299))
    receipt = dict(
        id="1-000100", cart=cart, lane_name="Lane 1", store_name="Market", cashier="101", cashier_name="Ada",
        customer=None, day="2027-01-15", opened_at=at, priced_at=at, book=1, reference=None, lines=lines,
        totals=totals, tenders=[cash], change=money(0),
        detail=dict(store="AAAA", secret="AAAAAAAA", notes=[], terms=dict(place=place)))
    return [
        entry("signed-in", employee="101", name="Ada", role="cashier", at=at),
        entry("cart-voided", cart=cart, reason="", at=at),
        entry("line-voided", cart=cart, line=1),
        entry("customer-set", cart=cart, customer="100000", name="Ada", tier="basic"),
        entry("card-requested", request=request),
        entry("card-responded", request=request, response=dict(approved=dict(approval=approval)), at=at),
        entry("tendered", cart=cart, tender=card),
        entry("quantity-changed", cart=cart, line=1, quantity=dict(milli=2000, unit="Each")),
        entry("cart-opened", cart=cart, book=1, day="2027-01-15", at=at, reference=None, place=place),
        *(entry("line-added", cart=cart, line=line) for line in lines),
        entry("tender-started", cart=cart, at=at, due=money(299)),
        entry("tendered", cart=cart, tender=cash),
        entry("completed", cart=cart, receipt=receipt),
    ]


def words():
    with open("../../../tools/harness/sample/items.csv", encoding="utf-8") as file:
        items = list(csv.DictReader(file))
    counts = collections.Counter()
    for item in items:
        description = item["description"].removeprefix(item["brand"])
        counts.update(re.findall("[A-Za-z]{4,}", description) + item["department"].lower().split()[:1])
    # zstd encodes a match near the end of the dictionary in fewer bits.
    return " ".join(sorted(counts, key=lambda word: (counts[word], word))[-WORDS_MAX:]).encode()


with open("entries.dict", "wb") as file:
    file.write(words() + b"".join(sale()))
