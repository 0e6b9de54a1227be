admin-access = Accès
admin-action = Action
admin-add-alert = Ajouter un destinataire
admin-add-token = Créer un jeton
admin-add-user = Ajouter un utilisateur
admin-alert-saved = Enregistré. Un message de test est en route.
admin-alerts = Alertes
admin-approvals = Approbations
admin-audit = Journal d’audit
admin-bad-email = Saisissez une adresse comme nom@example.com.
admin-bad-name = Utilisez uniquement a–z, des chiffres et { $characters }
admin-bad-password = Saisissez de 12 à 256 caractères.
admin-days = Validité en jours
admin-done = Terminé
admin-email = E-mail
admin-expires = Expire : { $time }
admin-from = Adresse de l’expéditeur
admin-limit = Fiches qu’une personne peut modifier à la fois
admin-limit-hint = Une modification plus importante, comme un nouveau tarif, attend une seconde personne. Laissez vide pour désactiver.
admin-name = Nom
admin-no-alerts = Ajoutez un destinataire pour être averti des pannes et des journées incomplètes.
admin-no-scope = Choisissez au moins une option.
admin-no-users = Aucun utilisateur pour l’instant. Ajoutez-vous d’abord comme administrateur.
admin-password-hint = Au moins 12 caractères.
admin-port = Port
admin-program = Nom du programme
admin-rebuild = Reconstruire les rapports
admin-rebuild-hint = Recalcule les rapports de « { $scope } » à partir des journaux de caisse. Ils sont incomplets entre-temps.
admin-rebuilding = Les rapports sont en cours de reconstruction.
admin-regional-admin = Un administrateur a toujours accès à tous les magasins.
admin-remove = Supprimer
admin-remove-title = Supprimer { $name } ?
admin-remove-warning = Cette action est immédiate et définitive.
admin-removed = Supprimé.
admin-role = Rôle
admin-role-hint = Chaque rôle complète le précédent : rapports ; coûts et modifications ; tickets, clients, personnel et magasins.
admin-saved = Enregistré.
admin-scope-journals = Lire les tickets et les clients
admin-scope-metrics = Lire les métriques
admin-scope-publish = Publier des modifications
admin-scope-read = Lire les totaux et l’état
admin-scope-stores = Gérer les magasins
admin-security = Chiffrement
admin-send-to = Envoyer à
admin-send-to-hint = Séparez les adresses par des virgules.
admin-server = Serveur de messagerie
admin-session = Utilisateur connecté
admin-shown-once = Ceci ne s’affiche qu’une fois. Gardez-le secret.
admin-time = Heure
admin-token-hint = Le programme l’envoie comme jeton Bearer.
admin-tokens = Jetons
admin-totp-hint = Scannez ceci avec l’application d’authentification de l’utilisateur, ou saisissez-y la clé.
admin-totp-title = Configurer la connexion de { $name }
admin-unencrypted = Aucun
admin-user = Utilisateur
admin-users = Utilisateurs
admin-webhook-hint = Ce secret permet de vérifier la signature de chaque message.

allocation-days = Jours de couverture
allocation-empty = Aucun magasin n’a besoin du stock de cet entrepôt.
allocation-hint = Chaque magasin reçoit de quoi couvrir ces jours au rythme de ses ventes, compte tenu de son stock et des envois en cours.
allocation-request = Demander ces transferts
allocation-requested = Les transferts ont été demandés.
allocation-warehouse = Envoyer depuis
chain-alert-clock = L’horloge d’une caisse est incorrecte
chain-alert-customers = Une caisse a modifié un nombre inhabituel de clients
chain-alert-disk = Le disque d’une caisse est plein ou défaillant
chain-alert-journal = Une caisse a envoyé des données endommagées ou contradictoires
chain-alert-publication = Une modification n’a pas été appliquée
chain-alert-repudiation = Une caisse volée a crédité des cartes cadeaux ou des points
chain-all-closed = Tous les magasins sont fermés.
chain-all-reporting =
    { $count ->
        [one] { $count } magasin est connecté.
       *[other] Les { $count } magasins ouverts sont connectés.
    }
chain-approve = Une modification de { $author } attend une approbation
chain-change = Évolution
chain-exceptions =
    { $count ->
        [one] { $count } problème ouvert pour { $stores }
       *[other] { $count } problèmes ouverts pour { $stores }
    }
chain-exceptions-note = Un responsable les règle en magasin
chain-incomplete = La journée d’hier est incomplète pour { $stores }
chain-many-offline = { $count } magasins sont hors ligne
chain-margin = Marge
chain-missing-lag = Certaines données reçues ne figurent pas encore dans les rapports.
chain-missing-lane = Des ventes de la caisse { $lane } de { $store } peuvent manquer.
chain-missing-stores = Des ventes de { $count } magasins peuvent manquer.
chain-net = Ventes nettes
chain-never-reported = { $store } n’a encore rien transmis
chain-offline = { $store } est hors ligne depuis { $time }
chain-offline-note = Ses ventes arriveront à la reconnexion
chain-outage =
    { $count ->
        [one] { $store } a vendu hors ligne de { $from } à { $until }. { $count } vente a été reçue.
       *[other] { $store } a vendu hors ligne de { $from } à { $until }. { $count } ventes ont été reçues.
    }
chain-part = { $part } sur { $count }
chain-regions = Régions
chain-reporting = Magasins connectés : { $connected } sur { $count }.
chain-reporting-column = Connectés
chain-yesterday = Hier est complet pour { $count }.
chain-yesterday-all = La journée d’hier est complète.
chain-yesterday-none = La journée d’hier est incomplète.
chain-yesterday-unknown = La journée d’hier est en cours de vérification.

day-closed = Fermé
day-complete = Complet
day-damaged = La caisse { $lane } a envoyé des données endommagées ou contradictoires.
day-gap = Des ventes de la caisse { $lane } peuvent manquer.
day-missing = Manquant
day-no-report = La caisse { $lane } a des tickets sans rapport Z.
day-not-closed = La caisse { $lane } n’a pas clôturé la journée.
day-not-over = La journée n’est pas terminée.
day-partial = Partiel
day-store-unheard = Le magasin n’a rien transmis depuis la fin de la journée.
day-wrong-report = Les tickets de la caisse { $lane } ne correspondent pas à son rapport Z.

publishing-after = Après
publishing-and-more = { $change } et { $count } de plus
publishing-applied = Reçu
publishing-approve = Approuver et publier
publishing-approved-by = Approuvé par { $name }.
publishing-before = Avant
publishing-catch-up = Valeurs actuelles pour un magasin
publishing-arrival = Articles d’un autre magasin
publishing-change = Modification
publishing-changes = Modifications
publishing-decline = Refuser
publishing-declined = La modification ne sera pas publiée.
publishing-repeated = Certains articles ou certaines valeurs restent, car des publications ultérieures les reprennent : { $numbers }. Retirez-les aussi, ou saisissez les valeurs voulues.
publishing-differing = Magasins qui gardent une autre valeur ({ $count }) : { $stores }.
publishing-differs = Garde une autre valeur
publishing-awaiting-labels = En attente d’étiquettes de rayon
publishing-history = Historique
publishing-in-effect = En vigueur
publishing-kept-own = modifié en magasin
publishing-kept-published = publié pour { $scope }
publishing-limit =
    { $count ->
        [one] Approbation au-delà de { $count } fiche
       *[other] Approbation au-delà de { $count } fiches
    }
publishing-narrower = Pour des régions et des magasins précis
publishing-needs-approval = La modification sera publiée après l’approbation d’une autre personne.
publishing-no-limit = Aucune approbation requise
publishing-none = Modifiez un article, une promotion ou un réglage et suivez ici sa diffusion.
publishing-number = Nº
publishing-pending = En attente
publishing-progress =
    { $count ->
        [one] { $part } sur { $count } magasin
       *[other] { $part } sur { $count } magasins
    }
publishing-published-to =
    { $count ->
        [one] Publié pour { $count } magasin.
       *[other] Publié pour { $count } magasins.
    }
publishing-records =
    { $count ->
        [one] { $count } fiche
       *[other] { $count } fiches
    }
publishing-rejected = Pas entièrement appliqué
publishing-replaced = Remplacé
publishing-rolling-out = Diffusion
publishing-scheduled = Programmé
publishing-scheduled-for =
    { $count ->
        [one] Planifié pour { $count } magasin.
       *[other] Planifié pour { $count } magasins.
    }
publishing-starts = Début : { $time }
publishing-unchanged = Aucune modification.
adoption-title = Ajoutés dans un magasin
adoption-open = Ouvrir
adoption-adopt = Ajouter à tous les magasins
adoption-more = Il y en a d’autres. Recherchez-les ou choisissez un magasin.
adoption-done = Ajouté à tous les magasins.
publishing-waiting = En attente d’approbation
publishing-withdraw = Retirer
publishing-withdrawal = Retrait : { $change }
publishing-withdrawn = Retiré

sign-in-bad-link = Ce lien a expiré ou a été ouvert sur un autre ordinateur.
sign-in-button = Se connecter
sign-in-code = Code
sign-in-code-hint = Les six chiffres de votre application d’authentification.
sign-in-first = Pour créer le premier compte, exécutez sur le serveur :
sign-in-name = Nom d’utilisateur
sign-in-password = Mot de passe
sign-in-refused = Le nom, le mot de passe ou le code est incorrect. Réessayez avec un nouveau code. Après cinq échecs, attendez jusqu’à 15 minutes.
sign-in-title = Connexion au siège

stores-add = Ajouter un magasin
stores-all = Tous
stores-changed-customers = Une caisse a modifié { $detail } fiches clients en une heure. L’annulation rétablit leurs données, sauf pour les clients effacés.
stores-choose = Choisir un magasin ou une région
stores-code-hint = Le code est valable une fois, jusqu’au { $time }. Sur une caisse du magasin, ouvrez Direction › Siège, puis scannez-le ou collez-le.
stores-code-title = Code d’inscription pour { $store }
stores-complete-hint = Une journée est complète quand chaque caisse l’a clôturée, que rien ne manque et que les tickets correspondent aux rapports Z.
stores-count =
    { $count ->
        [one] { $count } magasin
       *[other] { $count } magasins
    }
stores-create-code = Créer le code
stores-day = Jour
stores-days = Jours complets sur { $count }
stores-decision = Décision
stores-enrollment = Inscription
stores-incomplete = Hier incomplet
stores-lane-off = Éteinte
stores-lane-on = En service
stores-last-contact = Dernier contact
stores-last-day = Dernier jour affiché
stores-name = Nom du magasin
stores-new = Nouveau
stores-new-code = Nouveau code d’inscription
stores-no-problems = Le magasin n’a signalé aucun problème.
stores-no-region = Sans région
stores-none = Aucun magasin pour l’instant. Ajoutez-en un pour voir ses ventes.
stores-offline = Hors ligne
stores-open = Ouvert
stores-open-pages = Voir ce magasin
stores-outage = Aucun contact de { $from } à { $until }
stores-problem = Problème
stores-problem-open = En attente
stores-problems = Problèmes ouverts
stores-region = Région
stores-region-hint = Facultatif. Le magasin reçoit ce qui est publié pour sa région.
stores-repudiated = Une caisse volée a crédité ces montants sur des cartes cadeaux (…) et des comptes de points (#). Ne les acceptez pas : { $detail }
stores-reverted = Modifications annulées : { $count }
stores-revoke = Révoquer l’accès
stores-revoke-hint = Saisissez « { $store } » pour confirmer.
stores-revoke-mismatch = Le nom ne correspond pas.
stores-revoke-warning = Cette action est définitive. Les caisses actuelles ne pourront plus se connecter au siège. Les ventes passées sont conservées.
stores-revoked = { $store } n’a plus accès.
stores-search = Magasin ou région
stores-selling = En vente
stores-status = État
stores-store = Magasin
stores-unsent = Ventes non transmises
