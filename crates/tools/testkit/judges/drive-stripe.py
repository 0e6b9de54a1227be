"""Drives the simulated Stripe account with the official SDK.

Usage: drive-stripe.py KEY

Charges 12.00 with a tip of 1.50, refunds 5.00, and has one payment declined and one canceled. Prints the paid intent's id.
"""

import json
import os
import sys

import stripe

os.environ["no_proxy"] = "127.0.0.1"
key = sys.argv[1]
api = stripe.StripeClient(key, base_addresses={"api": f"http://127.0.0.1:{key.rsplit('_', 1)[1]}"}).v1
readers = api.terminal.readers

location = api.terminal.locations.list().data[0]
reader = readers.create({"registration_code": "simulated-wpe", "location": location.id})


def start():
    intent = api.payment_intents.create({"amount": 1200, "currency": "usd", "payment_method_types": ["card_present"]})
    assert readers.process_payment_intent(reader.id, {"payment_intent": intent.id}).action.status == "in_progress"
    return intent


def present(**card):
    return api.test_helpers.terminal.readers.present_payment_method(reader.id, card).action


paid = start()
assert present(amount_tip=150).status == "succeeded"
paid = api.payment_intents.retrieve(paid.id, {"expand": ["latest_charge"]})
assert (paid.status, paid.amount, paid.amount_details.tip.amount) == ("succeeded", 1350, 150)
assert paid.latest_charge.payment_method_details.card_present.receipt.dedicated_file_name

refund = {"payment_intent": paid.id, "amount": 500}
assert len({api.refunds.create(refund, {"idempotency_key": "once"}).id for _ in range(2)}) == 1
try:
    api.refunds.create({**refund, "amount": 1}, {"idempotency_key": "once"})
    sys.exit("a key served two requests")
except stripe.IdempotencyError:
    pass

start()
assert present(card_present={"number": "4000000000000002"}).failure_code == "card_declined"

abandoned = start()
readers.cancel_action(reader.id)
assert api.payment_intents.cancel(abandoned.id).status == "canceled"
try:
    readers.process_payment_intent(reader.id, {"payment_intent": abandoned.id})
    sys.exit("a canceled intent reached the reader")
except stripe.InvalidRequestError as error:
    assert error.code == "intent_invalid_state"

print(json.dumps(paid.id))
